CREATE SCHEMA dashboard;
CREATE SCHEMA logs;
CREATE TABLE dashboard.changes (
    id text NOT NULL,
    "time" timestamp with time zone NOT NULL,
    user_name text NOT NULL,
    manager text NOT NULL,
    verb text NOT NULL,
    api_group text NOT NULL,
    resource text NOT NULL,
    subresource text NOT NULL,
    kind text NOT NULL,
    namespace text NOT NULL,
    name text NOT NULL,
    resource_version bigint NOT NULL,
    changes jsonb NOT NULL,
    is_truncated boolean NOT NULL,
    namespace_uid text
);
CREATE TABLE dashboard.events (
    id text NOT NULL,
    "time" timestamp with time zone NOT NULL,
    first_time timestamp with time zone NOT NULL,
    namespace text NOT NULL,
    kind text NOT NULL,
    name text NOT NULL,
    type text NOT NULL,
    reason text NOT NULL,
    message text NOT NULL,
    source text NOT NULL,
    count integer NOT NULL,
    namespace_uid text
);
CREATE TABLE dashboard.migrations (
    id integer NOT NULL,
    "timestamp" bigint NOT NULL,
    name character varying NOT NULL
);
CREATE SEQUENCE dashboard.migrations_id_seq
    AS integer
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER SEQUENCE dashboard.migrations_id_seq OWNED BY dashboard.migrations.id;
CREATE TABLE dashboard.sessions (
    id bytea NOT NULL,
    user_name text NOT NULL,
    groups jsonb NOT NULL,
    credentials bytea NOT NULL,
    expires_at timestamp with time zone NOT NULL
);
CREATE TABLE dashboard.sign_in_links (
    id bytea NOT NULL,
    credentials bytea NOT NULL,
    expires_at timestamp with time zone NOT NULL
);
CREATE TABLE dashboard.usage (
    resolution integer NOT NULL,
    kind text NOT NULL,
    namespace text NOT NULL,
    name text NOT NULL,
    "time" timestamp with time zone NOT NULL,
    cpu real NOT NULL,
    memory bigint NOT NULL,
    received real,
    sent real,
    storage double precision,
    namespace_uid text
);
CREATE TABLE logs.block (
    first bigint NOT NULL,
    lines integer NOT NULL,
    part bigint NOT NULL,
    start_time bigint NOT NULL,
    end_time bigint NOT NULL,
    sources integer[] NOT NULL,
    words tsvector NOT NULL,
    head bytea NOT NULL,
    content bytea NOT NULL
)
PARTITION BY LIST (part);
ALTER TABLE ONLY logs.block ALTER COLUMN head SET STORAGE EXTERNAL;
ALTER TABLE ONLY logs.block ALTER COLUMN content SET STORAGE EXTERNAL;
CREATE TABLE logs.block_2027011000 (
    first bigint NOT NULL,
    lines integer NOT NULL,
    part bigint NOT NULL,
    start_time bigint NOT NULL,
    end_time bigint NOT NULL,
    sources integer[] NOT NULL,
    words tsvector NOT NULL,
    head bytea NOT NULL,
    content bytea NOT NULL
);
ALTER TABLE ONLY logs.block_2027011000 ALTER COLUMN head SET STORAGE EXTERNAL;
ALTER TABLE ONLY logs.block_2027011000 ALTER COLUMN content SET STORAGE EXTERNAL;
CREATE TABLE logs.forwarding (
    name text NOT NULL,
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    next_line bigint DEFAULT 1 NOT NULL
);
CREATE TABLE logs.migrations (
    id integer NOT NULL,
    "timestamp" bigint NOT NULL,
    name character varying NOT NULL
);
CREATE SEQUENCE logs.migrations_id_seq
    AS integer
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER SEQUENCE logs.migrations_id_seq OWNED BY logs.migrations.id;
CREATE TABLE logs.progress (
    next_line bigint NOT NULL,
    part bigint NOT NULL
);
CREATE TABLE logs.source (
    id integer NOT NULL,
    node text NOT NULL,
    container_id text NOT NULL,
    namespace text NOT NULL,
    pod text NOT NULL,
    pod_uid text NOT NULL,
    container text NOT NULL,
    workload_kind text NOT NULL,
    workload_name text NOT NULL,
    labels jsonb NOT NULL,
    "position" bigint NOT NULL,
    last_line bigint DEFAULT 0 NOT NULL,
    namespace_uid text
);
CREATE SEQUENCE logs.source_id_seq
    AS integer
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER SEQUENCE logs.source_id_seq OWNED BY logs.source.id;
ALTER TABLE ONLY logs.block ATTACH PARTITION logs.block_2027011000 FOR VALUES IN ('2027011000');
ALTER TABLE ONLY dashboard.migrations ALTER COLUMN id SET DEFAULT nextval('dashboard.migrations_id_seq'::regclass);
ALTER TABLE ONLY logs.migrations ALTER COLUMN id SET DEFAULT nextval('logs.migrations_id_seq'::regclass);
ALTER TABLE ONLY logs.source ALTER COLUMN id SET DEFAULT nextval('logs.source_id_seq'::regclass);
INSERT INTO dashboard.changes VALUES ('0myphz5d0-2393f2d9-304b-4017-8fe1-a58450a752f0', '2027-01-10 06:54:17.316+00', 'kubernetes-admin', 'kubectl', 'create', '', 'persistentvolumeclaims', '', 'PersistentVolumeClaim', 'default', 'notes', 324, '[{"path": "", "after": {"kind": "PersistentVolumeClaim", "spec": {"resources": {"requests": {"storage": "1Mi"}}, "volumeMode": "Filesystem", "accessModes": ["ReadWriteOnce"], "storageClassName": "local-path"}, "metadata": {"uid": "9a01dcf8-dfb3-419e-9dce-fefc8d6a508d", "name": "notes", "namespace": "default", "finalizers": ["kubernetes.io/pvc-protection"], "creationTimestamp": "2027-01-10T06:54:17Z"}, "apiVersion": "v1"}}]', false, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.changes VALUES ('0myphz5dn-e1b3413a-088c-4ad8-85f5-0fa36a0b316a', '2027-01-10 06:54:17.339+00', 'kubernetes-admin', 'kubectl', 'create', '', 'pods', '', 'Pod', 'default', 'writer', 326, '[{"path": "", "after": {"kind": "Pod", "spec": {"volumes": [{"name": "notes", "persistentVolumeClaim": {"claimName": "notes"}}, {"name": "kube-api-access-7nxck", "projected": {"sources": [{"serviceAccountToken": {"path": "token", "expirationSeconds": 3607}}, {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}}, {"downwardAPI": {"items": [{"path": "namespace", "fieldRef": {"fieldPath": "metadata.namespace", "apiVersion": "v1"}}]}}], "defaultMode": 420}}], "priority": 0, "dnsPolicy": "ClusterFirst", "containers": [{"args": ["fs.mkdirSync(''/notes/2026'');\nfs.writeFileSync(''/notes/2026/note'', ''Füße, 店'', { mode: 0o640 });\nconsole.log(''wrote a note: Füße, 店'');\nconsole.error(''ERROR nothing is wrong'');\nsetInterval(() => {}, 1000);\n"], "name": "writer", "image": "nestor.local/node", "command": ["node", "-e"], "resources": {}, "volumeMounts": [{"name": "notes", "mountPath": "/notes"}, {"name": "kube-api-access-7nxck", "readOnly": true, "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount"}], "imagePullPolicy": "Always", "terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File"}], "tolerations": [{"key": "node.kubernetes.io/not-ready", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}, {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}], "restartPolicy": "Always", "schedulerName": "default-scheduler", "serviceAccount": "default", "securityContext": {}, "preemptionPolicy": "PreemptLowerPriority", "enableServiceLinks": true, "serviceAccountName": "default", "terminationGracePeriodSeconds": 0}, "metadata": {"uid": "f838d27a-09d7-4305-9d80-50720df3c3f9", "name": "writer", "namespace": "default", "creationTimestamp": "2027-01-10T06:54:17Z"}, "apiVersion": "v1"}}]', false, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.changes VALUES ('0myphz5ea-2a2a12ca-7a6f-4b74-baac-e8adc9f47ca2', '2027-01-10 06:54:17.362+00', 'kubernetes-admin', 'kubectl', 'create', '', 'secrets', '', 'Secret', 'default', 'copied', 328, '[{"path": "", "after": {"data": "(hidden)", "kind": "Secret", "type": "Opaque", "metadata": {"uid": "13e9782d-3655-406e-bbbf-2d724f0114fc", "name": "copied", "labels": {"team": "shop"}, "namespace": "default", "annotations": "(hidden)", "creationTimestamp": "2027-01-10T06:54:17Z"}, "apiVersion": "v1"}}]', false, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.changes VALUES ('0myphz5eb-60bf1aa0-b540-4639-9110-9c3e3d395629', '2027-01-10 06:54:17.363+00', 'system:kube-scheduler', 'kube-scheduler', 'update', '', 'persistentvolumeclaims', '', 'PersistentVolumeClaim', 'default', 'notes', 329, '[{"path": "metadata.annotations", "after": {"volume.kubernetes.io/selected-node": "old-node"}}]', false, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.changes VALUES ('0myphz5ek-64dcd14d-2715-47f8-b5f4-fe97f9c7e8ce', '2027-01-10 06:54:17.372+00', 'system:serviceaccount:kube-system:persistent-volume-binder', 'kube-controller-manager', 'create', '', 'persistentvolumes', '', 'PersistentVolume', '', 'pvc-9a01dcf8-dfb3-419e-9dce-fefc8d6a508d', 330, '[{"path": "", "after": {"kind": "PersistentVolume", "spec": {"local": {"path": "/tmp/tmp.Nmms9IpvqE/nodes/old-node/local-volumes/pvc-9a01dcf8-dfb3-419e-9dce-fefc8d6a508d"}, "capacity": {"storage": "1Mi"}, "claimRef": {"uid": "9a01dcf8-dfb3-419e-9dce-fefc8d6a508d", "kind": "PersistentVolumeClaim", "name": "notes", "namespace": "default", "apiVersion": "v1", "resourceVersion": "329"}, "volumeMode": "Filesystem", "accessModes": ["ReadWriteOnce"], "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "values": ["old-node"], "operator": "In"}]}]}}, "storageClassName": "local-path", "persistentVolumeReclaimPolicy": "Delete"}, "metadata": {"uid": "03284e05-4c98-4b7a-9859-d5a7337e5feb", "name": "pvc-9a01dcf8-dfb3-419e-9dce-fefc8d6a508d", "finalizers": ["external-provisioner.volume.kubernetes.io/finalizer", "kubernetes.io/pv-protection"], "annotations": {"pv.kubernetes.io/provisioned-by": "nestor.dev/local-path"}, "creationTimestamp": "2027-01-10T06:54:17Z"}, "apiVersion": "v1"}}]', false, NULL);
INSERT INTO dashboard.changes VALUES ('0myphz5ew-55250f9e-6877-4756-90ba-f44a23348050', '2027-01-10 06:54:17.384+00', 'system:serviceaccount:kube-system:persistent-volume-binder', 'kube-controller-manager', 'update', '', 'persistentvolumeclaims', '', 'PersistentVolumeClaim', 'default', 'notes', 333, '[{"path": "spec.volumeName", "after": "pvc-9a01dcf8-dfb3-419e-9dce-fefc8d6a508d"}, {"path": "metadata.annotations[\"pv.kubernetes.io/bind-completed\"]", "after": "yes"}, {"path": "metadata.annotations[\"pv.kubernetes.io/bound-by-controller\"]", "after": "yes"}]', false, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.changes VALUES ('0myphz5f3-99d52cf7-c913-4995-8b98-bb42570e2f69', '2027-01-10 06:54:17.391+00', 'system:kube-scheduler', 'kube-scheduler', 'update', '', 'pods', 'binding', 'Pod', 'default', 'writer', 334, '[{"path": "spec.nodeName", "after": "old-node"}]', false, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.changes VALUES ('0myphz5ve-05de260f-6b0a-46b0-865b-21ff57f46fef', '2027-01-10 06:54:17.978+00', 'kubernetes-admin', 'kubectl-annotate', 'update', '', 'secrets', '', 'Secret', 'default', 'copied', 345, '[{"path": "metadata.annotations[\"example.com/password\"]", "after": "(hidden)"}]', false, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.changes VALUES ('0myphz5yn-24f1e6da-28d7-4fd0-8211-ce758976ad2e', '2027-01-10 06:54:18.095+00', 'kubernetes-admin', 'kubectl-label', 'update', '', 'secrets', '', 'Secret', 'default', 'copied', 346, '[{"path": "metadata.labels.team", "after": "office", "before": "shop"}]', false, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.changes VALUES ('0myphz7p4-150ea312-b230-4f26-8ee5-65bcb4ab1ac8', '2027-01-10 06:54:20.344+00', 'system:node:old-node', 'kubelet', 'update', '', 'nodes', '', 'Node', '', 'old-node', 351, '[{"path": "metadata.annotations[\"nestor.dev/local-path-records\"]", "after": "{\"pvc-9a01dcf8-dfb3-419e-9dce-fefc8d6a508d\":{\"claim\":{\"name\":\"default/notes\",\"uid\":\"9a01dcf8-dfb3-419e-9dce-fefc8d6a508d\",\"createdAt\":\"2027-01-10T06:54:17Z\"},\"size\":\"1Mi\"}}"}]', false, NULL);
INSERT INTO dashboard.changes VALUES ('0myphz7pa-67d6762f-2603-44d8-a89a-61841607d266', '2027-01-10 06:54:20.35+00', 'system:serviceaccount:kube-system:local-path-provisioner', 'kube-controller-manager', 'update', '', 'persistentvolumes', '', 'PersistentVolume', '', 'pvc-9a01dcf8-dfb3-419e-9dce-fefc8d6a508d', 352, '[{"path": "metadata.annotations[\"nestor.dev/local-path-used\"]", "after": "true"}]', false, NULL);
INSERT INTO dashboard.changes VALUES ('0mypi13i9-9c925337-3eaa-418f-983d-e09afddf3511', '2027-01-10 06:55:48.225+00', 'kubernetes-admin', 'kubectl', 'update', '', 'pods', '', 'Pod', 'default', 'writer', 390, '[{"path": "metadata.deletionTimestamp", "after": "2027-01-10T06:55:48Z"}, {"path": "metadata.deletionGracePeriodSeconds", "after": 0}]', false, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.changes VALUES ('0mypi13id-b274eaa0-1d35-4c1f-87d7-4c9dc134f562', '2027-01-10 06:55:48.229+00', 'kubernetes-admin', 'kubectl', 'delete', '', 'pods', '', 'Pod', 'default', 'writer', 391, '[{"path": "", "before": {"kind": "Pod", "spec": {"volumes": [{"name": "notes", "persistentVolumeClaim": {"claimName": "notes"}}, {"name": "kube-api-access-7nxck", "projected": {"sources": [{"serviceAccountToken": {"path": "token", "expirationSeconds": 3607}}, {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}}, {"downwardAPI": {"items": [{"path": "namespace", "fieldRef": {"fieldPath": "metadata.namespace", "apiVersion": "v1"}}]}}], "defaultMode": 420}}], "nodeName": "old-node", "priority": 0, "dnsPolicy": "ClusterFirst", "containers": [{"args": ["fs.mkdirSync(''/notes/2026'');\nfs.writeFileSync(''/notes/2026/note'', ''Füße, 店'', { mode: 0o640 });\nconsole.log(''wrote a note: Füße, 店'');\nconsole.error(''ERROR nothing is wrong'');\nsetInterval(() => {}, 1000);\n"], "name": "writer", "image": "nestor.local/node", "command": ["node", "-e"], "resources": {}, "volumeMounts": [{"name": "notes", "mountPath": "/notes"}, {"name": "kube-api-access-7nxck", "readOnly": true, "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount"}], "imagePullPolicy": "Always", "terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File"}], "tolerations": [{"key": "node.kubernetes.io/not-ready", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}, {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}], "restartPolicy": "Always", "schedulerName": "default-scheduler", "serviceAccount": "default", "securityContext": {}, "preemptionPolicy": "PreemptLowerPriority", "enableServiceLinks": true, "serviceAccountName": "default", "terminationGracePeriodSeconds": 0}, "metadata": {"uid": "f838d27a-09d7-4305-9d80-50720df3c3f9", "name": "writer", "namespace": "default", "creationTimestamp": "2027-01-10T06:54:17Z", "deletionTimestamp": "2027-01-10T06:55:48Z", "deletionGracePeriodSeconds": 0}, "apiVersion": "v1"}}]', false, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.changes VALUES ('0mypi13ir-63e56e57-60f7-4b7e-80dc-78f246b949e0', '2027-01-10 06:55:48.243+00', 'kubernetes-admin', 'kubectl', 'delete', '', 'secrets', '', 'Secret', 'default', 'copied', 393, '[{"path": "", "before": {"data": "(hidden)", "kind": "Secret", "type": "Opaque", "metadata": {"uid": "13e9782d-3655-406e-bbbf-2d724f0114fc", "name": "copied", "labels": {"team": "office"}, "namespace": "default", "annotations": "(hidden)", "creationTimestamp": "2027-01-10T06:54:17Z"}, "apiVersion": "v1"}}]', false, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.events VALUES ('068b0fc0-0bc0-4210-9642-be72b3f9ab15', '2027-01-10 06:54:10+00', '2027-01-10 06:54:10+00', 'default', 'Node', 'old-node', 'Normal', 'Starting', 'Starting kubelet.', 'kubelet', 1, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.events VALUES ('d7dfe5f3-96de-4909-a3c7-4635726e31d1', '2027-01-10 06:54:10+00', '2027-01-10 06:54:10+00', 'default', 'Node', 'old-node', 'Normal', 'RegisteredNode', 'Node old-node event: Registered Node old-node in Controller', 'node-controller', 1, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.events VALUES ('b83a16b7-7d52-4773-9884-c3c1639adc54', '2027-01-10 06:54:10+00', '2027-01-10 06:54:10+00', 'default', 'Node', 'old-node', 'Normal', 'NodeReady', 'Node old-node status is now: NodeReady', 'kubelet', 1, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.events VALUES ('de799880-dba1-4f46-8911-e41f6b397a8c', '2027-01-10 06:54:17+00', '2027-01-10 06:54:17+00', 'default', 'PersistentVolumeClaim', 'notes', 'Normal', 'WaitForFirstConsumer', 'waiting for first consumer to be created before binding', 'persistentvolume-controller', 1, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.events VALUES ('70a965fb-cf19-45b6-b069-6ee988e98c26', '2027-01-10 06:54:17+00', '2027-01-10 06:54:17+00', 'default', 'PersistentVolumeClaim', 'notes', 'Normal', 'ProvisioningSucceeded', 'Successfully provisioned volume pvc-9a01dcf8-dfb3-419e-9dce-fefc8d6a508d', 'nestor.dev/local-path', 1, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.events VALUES ('c5e2a851-98b5-42e4-b22e-d4a9dc15da5b', '2027-01-10 06:54:17.408+00', '2027-01-10 06:54:17.408+00', 'default', 'Pod', 'writer', 'Normal', 'Scheduled', 'Successfully assigned default/writer to old-node', 'default-scheduler', 1, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.events VALUES ('11fef3a4-b813-449f-aeb2-9d38d011af9b', '2027-01-10 06:54:17+00', '2027-01-10 06:54:17+00', 'default', 'Pod', 'writer', 'Normal', 'Pulling', 'Pulling image "nestor.local/node"', 'kubelet', 1, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.events VALUES ('55662901-0f15-4c0a-b1c6-0914bad0179a', '2027-01-10 06:54:17+00', '2027-01-10 06:54:17+00', 'default', 'Pod', 'writer', 'Normal', 'Pulled', 'Successfully pulled image "nestor.local/node" in 11ms (11ms including waiting). Image size: 161390396 bytes.', 'kubelet', 1, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.events VALUES ('a2c24157-1eb6-44ef-a17d-5efee447f2d1', '2027-01-10 06:54:17+00', '2027-01-10 06:54:17+00', 'default', 'Pod', 'writer', 'Normal', 'Created', 'Container created', 'kubelet', 1, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.events VALUES ('3f741de2-c8f4-4ea3-8c6c-a03808e3142e', '2027-01-10 06:54:17+00', '2027-01-10 06:54:17+00', 'default', 'Pod', 'writer', 'Normal', 'Started', 'Container started', 'kubelet', 1, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.events VALUES ('03c41290-bc1f-4cf6-9bc8-fdeb8b9b0910', '2027-01-10 06:55:48+00', '2027-01-10 06:55:48+00', 'default', 'Pod', 'writer', 'Normal', 'Killing', 'Stopping container writer', 'kubelet', 1, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.migrations VALUES (1, 1766500000000, 'CreateSessions1766500000000');
INSERT INTO dashboard.migrations VALUES (2, 1766510000000, 'CreateHistory1766510000000');
INSERT INTO dashboard.migrations VALUES (3, 1766520000000, 'AddTraffic1766520000000');
INSERT INTO dashboard.migrations VALUES (4, 1766530000000, 'HideSecretAnnotations1766530000000');
INSERT INTO dashboard.migrations VALUES (5, 1766540000000, 'AddStorage1766540000000');
INSERT INTO dashboard.migrations VALUES (6, 1766550000000, 'AddNamespaceUid1766550000000');
INSERT INTO dashboard.usage VALUES (60, 'Pod', 'default', 'writer', '2027-01-10 06:55:00+00', 0.000166114, 12107776, NULL, NULL, NULL, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
INSERT INTO dashboard.usage VALUES (60, 'Node', '', 'old-node', '2027-01-10 06:55:00+00', 0.026661335, 850477056, NULL, NULL, NULL, NULL);
INSERT INTO logs.block_2027011000 VALUES (1, 2, 2027011000, 1799564057864490, 1799564057864611, '{1}', '''a'' ''error'' ''füße'' ''is'' ''note'' ''nothing'' ''wrong'' ''wrote'' ''店''', '\x636040020e710e8c0c0c0c20ccc00d00', '\x2b2fca2f49554854c8cb2f49b552703bbce7f0fc541d85a7bba673b90605f90781c43332f3d215328b15ca8bf2f3d201');
INSERT INTO logs.migrations VALUES (1, 1767000000000, 'CreateLogs1767000000000');
INSERT INTO logs.migrations VALUES (2, 1767000000001, 'CreateForwarding1767000000001');
INSERT INTO logs.migrations VALUES (3, 1767000000002, 'AddLastLine1767000000002');
INSERT INTO logs.migrations VALUES (4, 1767000000003, 'AddNamespaceUid1767000000003');
INSERT INTO logs.progress VALUES (3, 2027011000);
INSERT INTO logs.source VALUES (1, 'old-node', '2b6262f0abdb5be0a89be912151eb3b9f5907eccde5a25672ed7f7e906a299dd', 'default', 'writer', 'f838d27a-09d7-4305-9d80-50720df3c3f9', 'writer', 'Pod', 'writer', '{}', 7371014381035649, 2, '9edd7477-4cc2-4a83-9e6c-374e7c393ea7');
SELECT pg_catalog.setval('dashboard.migrations_id_seq', 6, true);
SELECT pg_catalog.setval('logs.migrations_id_seq', 4, true);
SELECT pg_catalog.setval('logs.source_id_seq', 1, true);
ALTER TABLE ONLY dashboard.migrations
    ADD CONSTRAINT "PK_8c82d7f526340ab734260ea46be" PRIMARY KEY (id);
ALTER TABLE ONLY dashboard.changes
    ADD CONSTRAINT changes_pkey PRIMARY KEY (id);
ALTER TABLE ONLY dashboard.events
    ADD CONSTRAINT events_pkey PRIMARY KEY (id);
ALTER TABLE ONLY dashboard.sessions
    ADD CONSTRAINT sessions_pkey PRIMARY KEY (id);
ALTER TABLE ONLY dashboard.sign_in_links
    ADD CONSTRAINT sign_in_links_pkey PRIMARY KEY (id);
ALTER TABLE ONLY dashboard.usage
    ADD CONSTRAINT usage_pkey PRIMARY KEY (kind, namespace, name, resolution, "time");
ALTER TABLE ONLY logs.migrations
    ADD CONSTRAINT "PK_8c82d7f526340ab734260ea46be" PRIMARY KEY (id);
ALTER TABLE ONLY logs.forwarding
    ADD CONSTRAINT forwarding_pkey PRIMARY KEY (name);
ALTER TABLE ONLY logs.source
    ADD CONSTRAINT source_node_container_id_key UNIQUE (node, container_id);
ALTER TABLE ONLY logs.source
    ADD CONSTRAINT source_pkey PRIMARY KEY (id);
CREATE INDEX changes_object ON dashboard.changes USING btree (namespace, name, "time", id);
CREATE INDEX changes_time ON dashboard.changes USING btree ("time", id);
CREATE INDEX events_object ON dashboard.events USING btree (namespace, name, "time", id);
CREATE INDEX events_time ON dashboard.events USING btree ("time", id);
CREATE INDEX sessions_expires_at ON dashboard.sessions USING btree (expires_at);
CREATE INDEX usage_time ON dashboard.usage USING brin ("time");
CREATE INDEX block_end ON ONLY logs.block USING btree (end_time);
CREATE INDEX block_2027011000_end_time_idx ON logs.block_2027011000 USING btree (end_time);
CREATE INDEX block_first ON ONLY logs.block USING btree (first);
CREATE INDEX block_2027011000_first_idx ON logs.block_2027011000 USING btree (first);
CREATE INDEX block_words ON ONLY logs.block USING gin (words, sources) WITH (gin_pending_list_limit='16384');
CREATE INDEX block_2027011000_words_sources_idx ON logs.block_2027011000 USING gin (words, sources) WITH (gin_pending_list_limit='16384');
CREATE INDEX source_pod ON logs.source USING btree (namespace, pod);
ALTER INDEX logs.block_end ATTACH PARTITION logs.block_2027011000_end_time_idx;
ALTER INDEX logs.block_first ATTACH PARTITION logs.block_2027011000_first_idx;
ALTER INDEX logs.block_words ATTACH PARTITION logs.block_2027011000_words_sources_idx;
