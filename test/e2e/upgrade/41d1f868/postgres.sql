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
CREATE TABLE logs.block_2026122800 (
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
ALTER TABLE ONLY logs.block_2026122800 ALTER COLUMN head SET STORAGE EXTERNAL;
ALTER TABLE ONLY logs.block_2026122800 ALTER COLUMN content SET STORAGE EXTERNAL;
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
ALTER TABLE ONLY logs.block ATTACH PARTITION logs.block_2026122800 FOR VALUES IN ('2026122800');
ALTER TABLE ONLY dashboard.migrations ALTER COLUMN id SET DEFAULT nextval('dashboard.migrations_id_seq'::regclass);
ALTER TABLE ONLY logs.migrations ALTER COLUMN id SET DEFAULT nextval('logs.migrations_id_seq'::regclass);
ALTER TABLE ONLY logs.source ALTER COLUMN id SET DEFAULT nextval('logs.source_id_seq'::regclass);
INSERT INTO dashboard.changes VALUES ('0my75o0uf-370593db-12a1-441b-979d-81cdc15a006b', '2026-12-28 10:49:51.687+00', 'kubernetes-admin', 'kubectl', 'create', '', 'persistentvolumeclaims', '', 'PersistentVolumeClaim', 'default', 'notes', 317, '[{"path": "", "after": {"kind": "PersistentVolumeClaim", "spec": {"resources": {"requests": {"storage": "1Mi"}}, "volumeMode": "Filesystem", "accessModes": ["ReadWriteOnce"], "storageClassName": "local-path"}, "metadata": {"uid": "c027a661-4cef-4bc3-b3a8-cc8fd6af991d", "name": "notes", "namespace": "default", "finalizers": ["kubernetes.io/pvc-protection"], "creationTimestamp": "2026-12-28T10:49:51Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0my75o0xe-811a4e60-81b5-4c39-9d86-b2e3c740fea9', '2026-12-28 10:49:51.794+00', 'kubernetes-admin', 'kubectl', 'create', '', 'pods', '', 'Pod', 'default', 'writer', 319, '[{"path": "", "after": {"kind": "Pod", "spec": {"volumes": [{"name": "notes", "persistentVolumeClaim": {"claimName": "notes"}}, {"name": "kube-api-access-cnkdb", "projected": {"sources": [{"serviceAccountToken": {"path": "token", "expirationSeconds": 3607}}, {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}}, {"downwardAPI": {"items": [{"path": "namespace", "fieldRef": {"fieldPath": "metadata.namespace", "apiVersion": "v1"}}]}}], "defaultMode": 420}}], "priority": 0, "dnsPolicy": "ClusterFirst", "containers": [{"args": ["fs.mkdirSync(''/notes/2026'');\nfs.writeFileSync(''/notes/2026/note'', ''Füße, 店'', { mode: 0o640 });\nconsole.log(''wrote a note: Füße, 店'');\nconsole.error(''ERROR nothing is wrong'');\nsetInterval(() => {}, 1000);\n"], "name": "writer", "image": "nestor.local/node", "command": ["node", "-e"], "resources": {}, "volumeMounts": [{"name": "notes", "mountPath": "/notes"}, {"name": "kube-api-access-cnkdb", "readOnly": true, "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount"}], "imagePullPolicy": "Always", "terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File"}], "tolerations": [{"key": "node.kubernetes.io/not-ready", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}, {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}], "restartPolicy": "Always", "schedulerName": "default-scheduler", "serviceAccount": "default", "securityContext": {}, "preemptionPolicy": "PreemptLowerPriority", "enableServiceLinks": true, "serviceAccountName": "default", "terminationGracePeriodSeconds": 0}, "metadata": {"uid": "9d9a06d4-c7d9-4ff9-a7b5-23472be2e7d9", "name": "writer", "namespace": "default", "creationTimestamp": "2026-12-28T10:49:51Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0my75o11i-97dbae54-b161-44d5-9a78-533decd925ed', '2026-12-28 10:49:51.942+00', 'kubernetes-admin', 'kubectl', 'create', '', 'secrets', '', 'Secret', 'default', 'copied', 321, '[{"path": "", "after": {"data": "(hidden)", "kind": "Secret", "type": "Opaque", "metadata": {"uid": "127f4350-15ed-40af-8c25-6d44a5ec5a08", "name": "copied", "labels": {"team": "shop"}, "namespace": "default", "annotations": "(hidden)", "creationTimestamp": "2026-12-28T10:49:51Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0my75o11o-97fa2b47-f489-4bdd-8e65-7ac6002dea2f', '2026-12-28 10:49:51.948+00', 'system:kube-scheduler', 'kube-scheduler', 'update', '', 'persistentvolumeclaims', '', 'PersistentVolumeClaim', 'default', 'notes', 322, '[{"path": "metadata.annotations", "after": {"volume.kubernetes.io/selected-node": "old-node"}}]', false);
INSERT INTO dashboard.changes VALUES ('0my75o13m-e8e490d0-9711-4008-a6a3-eccb8fb3b06c', '2026-12-28 10:49:52.018+00', 'system:serviceaccount:kube-system:persistent-volume-binder', 'kube-controller-manager', 'create', '', 'persistentvolumes', '', 'PersistentVolume', '', 'pvc-c027a661-4cef-4bc3-b3a8-cc8fd6af991d', 323, '[{"path": "", "after": {"kind": "PersistentVolume", "spec": {"local": {"path": "/tmp/tmp.wzN8PbUOdK/nodes/old-node/local-volumes/pvc-c027a661-4cef-4bc3-b3a8-cc8fd6af991d"}, "capacity": {"storage": "1Mi"}, "claimRef": {"uid": "c027a661-4cef-4bc3-b3a8-cc8fd6af991d", "kind": "PersistentVolumeClaim", "name": "notes", "namespace": "default", "apiVersion": "v1", "resourceVersion": "322"}, "volumeMode": "Filesystem", "accessModes": ["ReadWriteOnce"], "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "values": ["old-node"], "operator": "In"}]}]}}, "storageClassName": "local-path", "persistentVolumeReclaimPolicy": "Delete"}, "metadata": {"uid": "c79411eb-7a04-4e77-86ca-9a0245fb4ee2", "name": "pvc-c027a661-4cef-4bc3-b3a8-cc8fd6af991d", "finalizers": ["external-provisioner.volume.kubernetes.io/finalizer", "kubernetes.io/pv-protection"], "annotations": {"pv.kubernetes.io/provisioned-by": "nestor.dev/local-path"}, "creationTimestamp": "2026-12-28T10:49:52Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0my75o168-a6699f9f-b785-43b4-b5a0-672032983b15', '2026-12-28 10:49:52.112+00', 'system:serviceaccount:kube-system:persistent-volume-binder', 'kube-controller-manager', 'update', '', 'persistentvolumeclaims', '', 'PersistentVolumeClaim', 'default', 'notes', 326, '[{"path": "spec.volumeName", "after": "pvc-c027a661-4cef-4bc3-b3a8-cc8fd6af991d"}, {"path": "metadata.annotations[\"pv.kubernetes.io/bind-completed\"]", "after": "yes"}, {"path": "metadata.annotations[\"pv.kubernetes.io/bound-by-controller\"]", "after": "yes"}]', false);
INSERT INTO dashboard.changes VALUES ('0my75o178-2dd1e659-dbda-44eb-a837-eb64b8cdac22', '2026-12-28 10:49:52.148+00', 'system:kube-scheduler', 'kube-scheduler', 'update', '', 'pods', 'binding', 'Pod', 'default', 'writer', 327, '[{"path": "spec.nodeName", "after": "old-node"}]', false);
INSERT INTO dashboard.changes VALUES ('0my75o3pz-8145c845-3278-4749-9248-7aa05bc8f754', '2026-12-28 10:49:55.415+00', 'kubernetes-admin', 'kubectl-annotate', 'update', '', 'secrets', '', 'Secret', 'default', 'copied', 340, '[{"path": "metadata.annotations[\"example.com/password\"]", "after": "(hidden)"}]', false);
INSERT INTO dashboard.changes VALUES ('0my75o49x-7bbf314c-c39f-49cc-915c-bb89999cbf67', '2026-12-28 10:49:56.133+00', 'kubernetes-admin', 'kubectl-label', 'update', '', 'secrets', '', 'Secret', 'default', 'copied', 341, '[{"path": "metadata.labels.team", "after": "office", "before": "shop"}]', false);
INSERT INTO dashboard.changes VALUES ('0my75q2i7-51fea0cb-e05a-4795-9f67-6286a0030e60', '2026-12-28 10:51:27.151+00', 'kubernetes-admin', 'kubectl', 'update', '', 'pods', '', 'Pod', 'default', 'writer', 381, '[{"path": "metadata.deletionTimestamp", "after": "2026-12-28T10:51:27Z"}, {"path": "metadata.deletionGracePeriodSeconds", "after": 0}]', false);
INSERT INTO dashboard.changes VALUES ('0my75q2ke-a5b54f45-67ca-4272-bde1-c0f6bec37c24', '2026-12-28 10:51:27.23+00', 'kubernetes-admin', 'kubectl', 'delete', '', 'pods', '', 'Pod', 'default', 'writer', 382, '[{"path": "", "before": {"kind": "Pod", "spec": {"volumes": [{"name": "notes", "persistentVolumeClaim": {"claimName": "notes"}}, {"name": "kube-api-access-cnkdb", "projected": {"sources": [{"serviceAccountToken": {"path": "token", "expirationSeconds": 3607}}, {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}}, {"downwardAPI": {"items": [{"path": "namespace", "fieldRef": {"fieldPath": "metadata.namespace", "apiVersion": "v1"}}]}}], "defaultMode": 420}}], "nodeName": "old-node", "priority": 0, "dnsPolicy": "ClusterFirst", "containers": [{"args": ["fs.mkdirSync(''/notes/2026'');\nfs.writeFileSync(''/notes/2026/note'', ''Füße, 店'', { mode: 0o640 });\nconsole.log(''wrote a note: Füße, 店'');\nconsole.error(''ERROR nothing is wrong'');\nsetInterval(() => {}, 1000);\n"], "name": "writer", "image": "nestor.local/node", "command": ["node", "-e"], "resources": {}, "volumeMounts": [{"name": "notes", "mountPath": "/notes"}, {"name": "kube-api-access-cnkdb", "readOnly": true, "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount"}], "imagePullPolicy": "Always", "terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File"}], "tolerations": [{"key": "node.kubernetes.io/not-ready", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}, {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}], "restartPolicy": "Always", "schedulerName": "default-scheduler", "serviceAccount": "default", "securityContext": {}, "preemptionPolicy": "PreemptLowerPriority", "enableServiceLinks": true, "serviceAccountName": "default", "terminationGracePeriodSeconds": 0}, "metadata": {"uid": "9d9a06d4-c7d9-4ff9-a7b5-23472be2e7d9", "name": "writer", "namespace": "default", "creationTimestamp": "2026-12-28T10:49:51Z", "deletionTimestamp": "2026-12-28T10:51:27Z", "deletionGracePeriodSeconds": 0}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0my75q2mo-afcefa78-9a20-40da-9327-a881efe44021', '2026-12-28 10:51:27.312+00', 'kubernetes-admin', 'kubectl', 'delete', '', 'secrets', '', 'Secret', 'default', 'copied', 383, '[{"path": "", "before": {"data": "(hidden)", "kind": "Secret", "type": "Opaque", "metadata": {"uid": "127f4350-15ed-40af-8c25-6d44a5ec5a08", "name": "copied", "labels": {"team": "office"}, "namespace": "default", "annotations": "(hidden)", "creationTimestamp": "2026-12-28T10:49:51Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.events VALUES ('97f8c1b4-3734-4826-a144-466e826a1f53', '2026-12-28 10:49:33+00', '2026-12-28 10:49:33+00', 'default', 'Node', 'old-node', 'Normal', 'Starting', 'Starting kubelet.', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('78ba6143-8aa5-474e-81a5-2013015e0e21', '2026-12-28 10:49:33+00', '2026-12-28 10:49:33+00', 'default', 'Node', 'old-node', 'Normal', 'RegisteredNode', 'Node old-node event: Registered Node old-node in Controller', 'node-controller', 1);
INSERT INTO dashboard.events VALUES ('a7b4aec3-0017-4d18-8e22-e308f06bb08f', '2026-12-28 10:49:33+00', '2026-12-28 10:49:33+00', 'default', 'Node', 'old-node', 'Normal', 'NodeReady', 'Node old-node status is now: NodeReady', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('f4989dc1-b39b-4c8f-9862-c65f27535918', '2026-12-28 10:49:51+00', '2026-12-28 10:49:51+00', 'default', 'PersistentVolumeClaim', 'notes', 'Normal', 'WaitForFirstConsumer', 'waiting for first consumer to be created before binding', 'persistentvolume-controller', 1);
INSERT INTO dashboard.events VALUES ('9bf169bf-ec11-4ff3-9b7c-29f87ea08d3c', '2026-12-28 10:49:52+00', '2026-12-28 10:49:52+00', 'default', 'PersistentVolumeClaim', 'notes', 'Normal', 'ProvisioningSucceeded', 'Successfully provisioned volume pvc-c027a661-4cef-4bc3-b3a8-cc8fd6af991d', 'nestor.dev/local-path', 1);
INSERT INTO dashboard.events VALUES ('4148589e-70a9-46ba-8cc1-aac4d8646f0b', '2026-12-28 10:49:52.223+00', '2026-12-28 10:49:52.223+00', 'default', 'Pod', 'writer', 'Normal', 'Scheduled', 'Successfully assigned default/writer to old-node', 'default-scheduler', 1);
INSERT INTO dashboard.events VALUES ('eaefd5ea-9dd0-4703-a60c-31ac2eef1e4d', '2026-12-28 10:49:53+00', '2026-12-28 10:49:53+00', 'default', 'Pod', 'writer', 'Normal', 'Pulling', 'Pulling image "nestor.local/node"', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('d5515377-c4de-4725-a3e4-b3eef7dfb9d7', '2026-12-28 10:49:53+00', '2026-12-28 10:49:53+00', 'default', 'Pod', 'writer', 'Normal', 'Pulled', 'Successfully pulled image "nestor.local/node" in 135ms (135ms including waiting). Image size: 106621724 bytes.', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('d7d655e4-493e-4dd0-a3f3-75415f1b59cb', '2026-12-28 10:49:53+00', '2026-12-28 10:49:53+00', 'default', 'Pod', 'writer', 'Normal', 'Created', 'Container created', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('8f1fad01-09ed-45cb-9a34-65ab1d58fe17', '2026-12-28 10:49:54+00', '2026-12-28 10:49:54+00', 'default', 'Pod', 'writer', 'Normal', 'Started', 'Container started', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('0d30be68-32ee-41fd-a9fc-a372951e90fb', '2026-12-28 10:51:27+00', '2026-12-28 10:51:27+00', 'default', 'Pod', 'writer', 'Normal', 'Killing', 'Stopping container writer', 'kubelet', 1);
INSERT INTO dashboard.migrations VALUES (1, 1766500000000, 'CreateSessions1766500000000');
INSERT INTO dashboard.migrations VALUES (2, 1766510000000, 'CreateHistory1766510000000');
INSERT INTO dashboard.migrations VALUES (3, 1766520000000, 'AddTraffic1766520000000');
INSERT INTO dashboard.migrations VALUES (4, 1766530000000, 'HideSecretAnnotations1766530000000');
INSERT INTO dashboard.usage VALUES (60, 'Node', '', 'old-node', '2026-12-28 10:50:00+00', 1.9674419, 4481228800, NULL, NULL);
INSERT INTO dashboard.usage VALUES (60, 'Pod', 'default', 'writer', '2026-12-28 10:51:00+00', 0.00015043, 7102464, NULL, NULL);
INSERT INTO dashboard.usage VALUES (60, 'Node', '', 'old-node', '2026-12-28 10:51:00+00', 1.9639544, 5103316992, NULL, NULL);
INSERT INTO logs.block_2026122800 VALUES (1, 2, 2026122800, 1798454994478139, 1798454994478297, '{1}', '''a'' ''error'' ''füße'' ''is'' ''note'' ''nothing'' ''wrong'' ''wrote'' ''店''', '\x6360400207921d1819181840989b0100', '\x730d0af20f52c8cb2fc9c8cc4b57c82c56282fcacf4be72a2fca2f4955480449a45a29b81dde73787eaa8ec2d35dd301');
INSERT INTO logs.migrations VALUES (1, 1767000000000, 'CreateLogs1767000000000');
INSERT INTO logs.migrations VALUES (2, 1767000000001, 'CreateForwarding1767000000001');
INSERT INTO logs.migrations VALUES (3, 1767000000002, 'AddLastLine1767000000002');
INSERT INTO logs.progress VALUES (3, 2026122800);
INSERT INTO logs.source VALUES (1, 'old-node', '8c3fd2b4b13c0f304cf1423d5a4fecff8f332a6e4f677327b29e160654bde066', 'default', 'writer', '9d9a06d4-c7d9-4ff9-a7b5-23472be2e7d9', 'writer', 'Pod', 'writer', '{}', 7366471656779905, 2);
SELECT pg_catalog.setval('dashboard.migrations_id_seq', 4, true);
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
CREATE INDEX block_2026122800_end_time_idx ON logs.block_2026122800 USING btree (end_time);
CREATE INDEX block_first ON ONLY logs.block USING btree (first);
CREATE INDEX block_2026122800_first_idx ON logs.block_2026122800 USING btree (first);
CREATE INDEX block_words ON ONLY logs.block USING gin (words, sources) WITH (gin_pending_list_limit='16384');
CREATE INDEX block_2026122800_words_sources_idx ON logs.block_2026122800 USING gin (words, sources) WITH (gin_pending_list_limit='16384');
CREATE INDEX source_pod ON logs.source USING btree (namespace, pod);
ALTER INDEX logs.block_end ATTACH PARTITION logs.block_2026122800_end_time_idx;
ALTER INDEX logs.block_first ATTACH PARTITION logs.block_2026122800_first_idx;
ALTER INDEX logs.block_words ATTACH PARTITION logs.block_2026122800_words_sources_idx;
