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
    is_truncated boolean NOT NULL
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
    count integer NOT NULL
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
    sent real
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
CREATE TABLE logs.block_2026122600 (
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
ALTER TABLE ONLY logs.block_2026122600 ALTER COLUMN head SET STORAGE EXTERNAL;
ALTER TABLE ONLY logs.block_2026122600 ALTER COLUMN content SET STORAGE EXTERNAL;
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
    last_line bigint DEFAULT 0 NOT NULL
);
CREATE SEQUENCE logs.source_id_seq
    AS integer
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER SEQUENCE logs.source_id_seq OWNED BY logs.source.id;
ALTER TABLE ONLY logs.block ATTACH PARTITION logs.block_2026122600 FOR VALUES IN ('2026122600');
ALTER TABLE ONLY dashboard.migrations ALTER COLUMN id SET DEFAULT nextval('dashboard.migrations_id_seq'::regclass);
ALTER TABLE ONLY logs.migrations ALTER COLUMN id SET DEFAULT nextval('logs.migrations_id_seq'::regclass);
ALTER TABLE ONLY logs.source ALTER COLUMN id SET DEFAULT nextval('logs.source_id_seq'::regclass);
INSERT INTO dashboard.changes VALUES ('0my4eaggi-fe16ce83-113e-4157-8ea8-86f6cd62ce14', '2026-12-26 12:27:56.754+00', 'kubernetes-admin', 'kubectl', 'create', '', 'persistentvolumeclaims', '', 'PersistentVolumeClaim', 'default', 'notes', 311, '[{"path": "", "after": {"kind": "PersistentVolumeClaim", "spec": {"resources": {"requests": {"storage": "1Mi"}}, "volumeMode": "Filesystem", "accessModes": ["ReadWriteOnce"], "storageClassName": "local-path"}, "metadata": {"uid": "2ff097bf-f07f-4fa8-9ead-d3f85246c6b0", "name": "notes", "namespace": "default", "finalizers": ["kubernetes.io/pvc-protection"], "creationTimestamp": "2026-12-26T12:27:56Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0my4eaghv-900ff520-1be4-4d7f-b556-d211760bce66', '2026-12-26 12:27:56.803+00', 'kubernetes-admin', 'kubectl', 'create', '', 'pods', '', 'Pod', 'default', 'writer', 313, '[{"path": "", "after": {"kind": "Pod", "spec": {"volumes": [{"name": "notes", "persistentVolumeClaim": {"claimName": "notes"}}, {"name": "kube-api-access-q556m", "projected": {"sources": [{"serviceAccountToken": {"path": "token", "expirationSeconds": 3607}}, {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}}, {"downwardAPI": {"items": [{"path": "namespace", "fieldRef": {"fieldPath": "metadata.namespace", "apiVersion": "v1"}}]}}], "defaultMode": 420}}], "priority": 0, "dnsPolicy": "ClusterFirst", "containers": [{"args": ["fs.mkdirSync(''/notes/2026'');\nfs.writeFileSync(''/notes/2026/note'', ''Füße, 店'', { mode: 0o640 });\nconsole.log(''wrote a note: Füße, 店'');\nconsole.error(''ERROR nothing is wrong'');\nsetInterval(() => {}, 1000);\n"], "name": "writer", "image": "nestor.local/node", "command": ["node", "-e"], "resources": {}, "volumeMounts": [{"name": "notes", "mountPath": "/notes"}, {"name": "kube-api-access-q556m", "readOnly": true, "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount"}], "imagePullPolicy": "Always", "terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File"}], "tolerations": [{"key": "node.kubernetes.io/not-ready", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}, {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}], "restartPolicy": "Always", "schedulerName": "default-scheduler", "serviceAccount": "default", "securityContext": {}, "preemptionPolicy": "PreemptLowerPriority", "enableServiceLinks": true, "serviceAccountName": "default", "terminationGracePeriodSeconds": 0}, "metadata": {"uid": "bc14b9fd-39cd-4da9-8a66-c07f56976674", "name": "writer", "namespace": "default", "creationTimestamp": "2026-12-26T12:27:56Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0my4eagic-f3e77c64-9901-40ea-8027-38aa2d42d276', '2026-12-26 12:27:56.82+00', 'kubernetes-admin', 'kubectl', 'create', '', 'secrets', '', 'Secret', 'default', 'copied', 314, '[{"path": "", "after": {"data": "(hidden)", "kind": "Secret", "type": "Opaque", "metadata": {"uid": "ee72676b-0165-47a4-861e-a937d83134bc", "name": "copied", "labels": {"team": "shop"}, "namespace": "default", "annotations": {"kapp.k14s.io/original": "{\"stringData\":{\"password\":\"not a secret\"}}"}, "creationTimestamp": "2026-12-26T12:27:56Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0my4eagiz-3ac2d886-1d3a-4218-bb0d-1532bb53805f', '2026-12-26 12:27:56.843+00', 'system:kube-scheduler', 'kube-scheduler', 'update', '', 'persistentvolumeclaims', '', 'PersistentVolumeClaim', 'default', 'notes', 316, '[{"path": "metadata.annotations", "after": {"volume.kubernetes.io/selected-node": "old-node"}}]', false);
INSERT INTO dashboard.changes VALUES ('0my4eagjk-72ec8996-e797-408e-864f-d4a9dc6ae698', '2026-12-26 12:27:56.864+00', 'system:serviceaccount:kube-system:persistent-volume-binder', 'kube-controller-manager', 'create', '', 'persistentvolumes', '', 'PersistentVolume', '', 'pvc-2ff097bf-f07f-4fa8-9ead-d3f85246c6b0', 317, '[{"path": "", "after": {"kind": "PersistentVolume", "spec": {"local": {"path": "/tmp/tmp.9oY2TUZJlJ/nodes/old-node/local-volumes/pvc-2ff097bf-f07f-4fa8-9ead-d3f85246c6b0"}, "capacity": {"storage": "1Mi"}, "claimRef": {"uid": "2ff097bf-f07f-4fa8-9ead-d3f85246c6b0", "kind": "PersistentVolumeClaim", "name": "notes", "namespace": "default", "apiVersion": "v1", "resourceVersion": "316"}, "volumeMode": "Filesystem", "accessModes": ["ReadWriteOnce"], "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "values": ["old-node"], "operator": "In"}]}]}}, "storageClassName": "local-path", "persistentVolumeReclaimPolicy": "Delete"}, "metadata": {"uid": "280929a6-fc23-4862-90c5-89beacbbb4f5", "name": "pvc-2ff097bf-f07f-4fa8-9ead-d3f85246c6b0", "finalizers": ["external-provisioner.volume.kubernetes.io/finalizer", "kubernetes.io/pv-protection"], "annotations": {"pv.kubernetes.io/provisioned-by": "nestor.dev/local-path"}, "creationTimestamp": "2026-12-26T12:27:56Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0my4eagk4-c9e1091c-033f-4df4-af24-8b28304e98b3', '2026-12-26 12:27:56.884+00', 'system:serviceaccount:kube-system:persistent-volume-binder', 'kube-controller-manager', 'update', '', 'persistentvolumeclaims', '', 'PersistentVolumeClaim', 'default', 'notes', 320, '[{"path": "spec.volumeName", "after": "pvc-2ff097bf-f07f-4fa8-9ead-d3f85246c6b0"}, {"path": "metadata.annotations[\"pv.kubernetes.io/bind-completed\"]", "after": "yes"}, {"path": "metadata.annotations[\"pv.kubernetes.io/bound-by-controller\"]", "after": "yes"}]', false);
INSERT INTO dashboard.changes VALUES ('0my4eagkg-3ffd8f0a-8c55-41ad-ad90-1d4be758ae20', '2026-12-26 12:27:56.896+00', 'system:kube-scheduler', 'kube-scheduler', 'update', '', 'pods', 'binding', 'Pod', 'default', 'writer', 321, '[{"path": "spec.nodeName", "after": "old-node"}]', false);
INSERT INTO dashboard.changes VALUES ('0my4eah4i-b325f177-a9b3-4c91-aafa-13e3c594be8c', '2026-12-26 12:27:57.618+00', 'kubernetes-admin', 'kubectl-annotate', 'update', '', 'secrets', '', 'Secret', 'default', 'copied', 331, '[{"path": "metadata.annotations[\"example.com/password\"]", "after": "not a secret either"}]', false);
INSERT INTO dashboard.changes VALUES ('0my4eah8x-2bf0f0bd-2331-48d9-8ac6-601e8301390b', '2026-12-26 12:27:57.777+00', 'kubernetes-admin', 'kubectl-label', 'update', '', 'secrets', '', 'Secret', 'default', 'copied', 334, '[{"path": "metadata.labels.team", "after": "office", "before": "shop"}]', false);
INSERT INTO dashboard.changes VALUES ('0my4eceum-bfc7490f-0a89-48d1-9d60-d273cf050945', '2026-12-26 12:29:27.982+00', 'kubernetes-admin', 'kubectl', 'update', '', 'pods', '', 'Pod', 'default', 'writer', 373, '[{"path": "metadata.deletionTimestamp", "after": "2026-12-26T12:29:27Z"}, {"path": "metadata.deletionGracePeriodSeconds", "after": 0}]', false);
INSERT INTO dashboard.changes VALUES ('0my4eceux-5903a383-74e8-4a77-94ee-85d51ed90b9c', '2026-12-26 12:29:27.993+00', 'kubernetes-admin', 'kubectl', 'delete', '', 'pods', '', 'Pod', 'default', 'writer', 374, '[{"path": "", "before": {"kind": "Pod", "spec": {"volumes": [{"name": "notes", "persistentVolumeClaim": {"claimName": "notes"}}, {"name": "kube-api-access-q556m", "projected": {"sources": [{"serviceAccountToken": {"path": "token", "expirationSeconds": 3607}}, {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}}, {"downwardAPI": {"items": [{"path": "namespace", "fieldRef": {"fieldPath": "metadata.namespace", "apiVersion": "v1"}}]}}], "defaultMode": 420}}], "nodeName": "old-node", "priority": 0, "dnsPolicy": "ClusterFirst", "containers": [{"args": ["fs.mkdirSync(''/notes/2026'');\nfs.writeFileSync(''/notes/2026/note'', ''Füße, 店'', { mode: 0o640 });\nconsole.log(''wrote a note: Füße, 店'');\nconsole.error(''ERROR nothing is wrong'');\nsetInterval(() => {}, 1000);\n"], "name": "writer", "image": "nestor.local/node", "command": ["node", "-e"], "resources": {}, "volumeMounts": [{"name": "notes", "mountPath": "/notes"}, {"name": "kube-api-access-q556m", "readOnly": true, "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount"}], "imagePullPolicy": "Always", "terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File"}], "tolerations": [{"key": "node.kubernetes.io/not-ready", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}, {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}], "restartPolicy": "Always", "schedulerName": "default-scheduler", "serviceAccount": "default", "securityContext": {}, "preemptionPolicy": "PreemptLowerPriority", "enableServiceLinks": true, "serviceAccountName": "default", "terminationGracePeriodSeconds": 0}, "metadata": {"uid": "bc14b9fd-39cd-4da9-8a66-c07f56976674", "name": "writer", "namespace": "default", "creationTimestamp": "2026-12-26T12:27:56Z", "deletionTimestamp": "2026-12-26T12:29:27Z", "deletionGracePeriodSeconds": 0}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0my4ecevb-11bd8072-67e1-4bdd-91e7-28df203aeb14', '2026-12-26 12:29:28.007+00', 'kubernetes-admin', 'kubectl', 'delete', '', 'secrets', '', 'Secret', 'default', 'copied', 375, '[{"path": "", "before": {"data": "(hidden)", "kind": "Secret", "type": "Opaque", "metadata": {"uid": "ee72676b-0165-47a4-861e-a937d83134bc", "name": "copied", "labels": {"team": "office"}, "namespace": "default", "annotations": {"example.com/password": "not a secret either", "kapp.k14s.io/original": "{\"stringData\":{\"password\":\"not a secret\"}}"}, "creationTimestamp": "2026-12-26T12:27:56Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.events VALUES ('21895566-aee1-4342-85dd-1cf4bbe92be6', '2026-12-26 12:27:45+00', '2026-12-26 12:27:45+00', 'default', 'Node', 'old-node', 'Normal', 'Starting', 'Starting kubelet.', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('4e268d31-3872-4982-ba07-14b769d7e367', '2026-12-26 12:27:45+00', '2026-12-26 12:27:45+00', 'default', 'Node', 'old-node', 'Normal', 'RegisteredNode', 'Node old-node event: Registered Node old-node in Controller', 'node-controller', 1);
INSERT INTO dashboard.events VALUES ('e44e111d-5807-4433-a0b3-e3d0f186bda6', '2026-12-26 12:27:45+00', '2026-12-26 12:27:45+00', 'default', 'Node', 'old-node', 'Normal', 'NodeReady', 'Node old-node status is now: NodeReady', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('806a8b8a-098b-4ed2-940a-b8fe1a0a157e', '2026-12-26 12:27:56+00', '2026-12-26 12:27:56+00', 'default', 'PersistentVolumeClaim', 'notes', 'Normal', 'WaitForFirstConsumer', 'waiting for first consumer to be created before binding', 'persistentvolume-controller', 1);
INSERT INTO dashboard.events VALUES ('2d4beac4-3a93-4e1f-92f1-1bfd6316bb34', '2026-12-26 12:27:56+00', '2026-12-26 12:27:56+00', 'default', 'PersistentVolumeClaim', 'notes', 'Normal', 'ProvisioningSucceeded', 'Successfully provisioned volume pvc-2ff097bf-f07f-4fa8-9ead-d3f85246c6b0', 'nestor.dev/local-path', 1);
INSERT INTO dashboard.events VALUES ('572ff856-0396-4245-9555-145970041bf3', '2026-12-26 12:27:56.917+00', '2026-12-26 12:27:56.917+00', 'default', 'Pod', 'writer', 'Normal', 'Scheduled', 'Successfully assigned default/writer to old-node', 'default-scheduler', 1);
INSERT INTO dashboard.events VALUES ('80bb147b-b591-4d0d-88e7-3dddc1750b32', '2026-12-26 12:27:57+00', '2026-12-26 12:27:57+00', 'default', 'Pod', 'writer', 'Normal', 'Pulling', 'Pulling image "nestor.local/node"', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('448401be-daa1-4c21-a194-888458bdc02e', '2026-12-26 12:27:57+00', '2026-12-26 12:27:57+00', 'default', 'Pod', 'writer', 'Normal', 'Pulled', 'Successfully pulled image "nestor.local/node" in 23ms (23ms including waiting). Image size: 106621724 bytes.', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('fca07550-9aa0-4225-bc02-afa1176538f1', '2026-12-26 12:27:57+00', '2026-12-26 12:27:57+00', 'default', 'Pod', 'writer', 'Normal', 'Created', 'Container created', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('98ad4534-7499-4223-81fb-aa2fc34b5af1', '2026-12-26 12:27:57+00', '2026-12-26 12:27:57+00', 'default', 'Pod', 'writer', 'Normal', 'Started', 'Container started', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('00761803-05dd-4c3e-b79e-e1e6ccabd5fa', '2026-12-26 12:29:28+00', '2026-12-26 12:29:28+00', 'default', 'Pod', 'writer', 'Normal', 'Killing', 'Stopping container writer', 'kubelet', 1);
INSERT INTO dashboard.migrations VALUES (1, 1766500000000, 'CreateSessions1766500000000');
INSERT INTO dashboard.migrations VALUES (2, 1766510000000, 'CreateHistory1766510000000');
INSERT INTO dashboard.migrations VALUES (3, 1766520000000, 'AddTraffic1766520000000');
INSERT INTO dashboard.usage VALUES (60, 'Pod', 'default', 'writer', '2026-12-26 12:29:00+00', 0.000158904, 16424960, 24.246462, 9.159034);
INSERT INTO dashboard.usage VALUES (60, 'Node', '', 'old-node', '2026-12-26 12:29:00+00', 1.3228042, 4900782080, 0, 0);
INSERT INTO logs.block_2026122600 VALUES (1, 2, 2026122600, 1798288077519072, 1798288077519195, '{1}', '''a'' ''error'' ''füße'' ''is'' ''note'' ''nothing'' ''wrong'' ''wrote'' ''店''', '\x6360400207e21c181918184098811b00', '\x2b2fca2f49554854c8cb2f49b552703bbce7f0fc541d85a7bba673b90605f90781c43332f3d215328b15ca8bf2f3d201');
INSERT INTO logs.migrations VALUES (1, 1767000000000, 'CreateLogs1767000000000');
INSERT INTO logs.migrations VALUES (2, 1767000000001, 'CreateForwarding1767000000001');
INSERT INTO logs.migrations VALUES (3, 1767000000002, 'AddLastLine1767000000002');
INSERT INTO logs.progress VALUES (3, 2026122600);
INSERT INTO logs.source VALUES (1, 'old-node', 'dc15b84ebcdbdeb405d8a2839f91c61303c2a40c1e935d4f4564690dd0539537', 'default', 'writer', 'bc14b9fd-39cd-4da9-8a66-c07f56976674', 'writer', 'Pod', 'writer', '{}', 7365787965116555, 2);
SELECT pg_catalog.setval('dashboard.migrations_id_seq', 3, true);
SELECT pg_catalog.setval('logs.migrations_id_seq', 3, true);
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
CREATE INDEX block_2026122600_end_time_idx ON logs.block_2026122600 USING btree (end_time);
CREATE INDEX block_first ON ONLY logs.block USING btree (first);
CREATE INDEX block_2026122600_first_idx ON logs.block_2026122600 USING btree (first);
CREATE INDEX block_words ON ONLY logs.block USING gin (words, sources) WITH (gin_pending_list_limit='16384');
CREATE INDEX block_2026122600_words_sources_idx ON logs.block_2026122600 USING gin (words, sources) WITH (gin_pending_list_limit='16384');
CREATE INDEX source_pod ON logs.source USING btree (namespace, pod);
ALTER INDEX logs.block_end ATTACH PARTITION logs.block_2026122600_end_time_idx;
ALTER INDEX logs.block_first ATTACH PARTITION logs.block_2026122600_first_idx;
ALTER INDEX logs.block_words ATTACH PARTITION logs.block_2026122600_words_sources_idx;
