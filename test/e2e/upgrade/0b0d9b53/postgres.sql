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
    sent real,
    storage double precision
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
CREATE TABLE logs.block_2027010300 (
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
ALTER TABLE ONLY logs.block_2027010300 ALTER COLUMN head SET STORAGE EXTERNAL;
ALTER TABLE ONLY logs.block_2027010300 ALTER COLUMN content SET STORAGE EXTERNAL;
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
ALTER TABLE ONLY logs.block ATTACH PARTITION logs.block_2027010300 FOR VALUES IN ('2027010300');
ALTER TABLE ONLY dashboard.migrations ALTER COLUMN id SET DEFAULT nextval('dashboard.migrations_id_seq'::regclass);
ALTER TABLE ONLY logs.migrations ALTER COLUMN id SET DEFAULT nextval('logs.migrations_id_seq'::regclass);
ALTER TABLE ONLY logs.source ALTER COLUMN id SET DEFAULT nextval('logs.source_id_seq'::regclass);
INSERT INTO dashboard.changes VALUES ('0myf4tr91-61ccda65-f259-495f-90fd-07c7ed9204de', '2027-01-03 00:48:28.981+00', 'kubernetes-admin', 'kubectl', 'create', '', 'persistentvolumeclaims', '', 'PersistentVolumeClaim', 'default', 'notes', 318, '[{"path": "", "after": {"kind": "PersistentVolumeClaim", "spec": {"resources": {"requests": {"storage": "1Mi"}}, "volumeMode": "Filesystem", "accessModes": ["ReadWriteOnce"], "storageClassName": "local-path"}, "metadata": {"uid": "a253943e-16b0-44f7-bb30-d2eca3c239af", "name": "notes", "namespace": "default", "finalizers": ["kubernetes.io/pvc-protection"], "creationTimestamp": "2027-01-03T00:48:28Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4tra9-72db59a6-d063-4174-8ceb-d2cbbd6cb109', '2027-01-03 00:48:29.025+00', 'kubernetes-admin', 'kubectl', 'create', '', 'pods', '', 'Pod', 'default', 'writer', 320, '[{"path": "", "after": {"kind": "Pod", "spec": {"volumes": [{"name": "notes", "persistentVolumeClaim": {"claimName": "notes"}}, {"name": "kube-api-access-lbw7j", "projected": {"sources": [{"serviceAccountToken": {"path": "token", "expirationSeconds": 3607}}, {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}}, {"downwardAPI": {"items": [{"path": "namespace", "fieldRef": {"fieldPath": "metadata.namespace", "apiVersion": "v1"}}]}}], "defaultMode": 420}}], "priority": 0, "dnsPolicy": "ClusterFirst", "containers": [{"args": ["fs.mkdirSync(''/notes/2026'');\nfs.writeFileSync(''/notes/2026/note'', ''Füße, 店'', { mode: 0o640 });\nconsole.log(''wrote a note: Füße, 店'');\nconsole.error(''ERROR nothing is wrong'');\nsetInterval(() => {}, 1000);\n"], "name": "writer", "image": "nestor.local/node", "command": ["node", "-e"], "resources": {}, "volumeMounts": [{"name": "notes", "mountPath": "/notes"}, {"name": "kube-api-access-lbw7j", "readOnly": true, "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount"}], "imagePullPolicy": "Always", "terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File"}], "tolerations": [{"key": "node.kubernetes.io/not-ready", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}, {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}], "restartPolicy": "Always", "schedulerName": "default-scheduler", "serviceAccount": "default", "securityContext": {}, "preemptionPolicy": "PreemptLowerPriority", "enableServiceLinks": true, "serviceAccountName": "default", "terminationGracePeriodSeconds": 0}, "metadata": {"uid": "cd8a6f63-d702-4949-b88d-11c7c54f3fd2", "name": "writer", "namespace": "default", "creationTimestamp": "2027-01-03T00:48:29Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4trcq-1cadd279-cf68-498c-aa4b-60e14930e33f', '2027-01-03 00:48:29.114+00', 'kubernetes-admin', 'kubectl', 'create', '', 'secrets', '', 'Secret', 'default', 'copied', 322, '[{"path": "", "after": {"data": "(hidden)", "kind": "Secret", "type": "Opaque", "metadata": {"uid": "2613420f-8570-4363-bd04-045e257c0a13", "name": "copied", "labels": {"team": "shop"}, "namespace": "default", "annotations": "(hidden)", "creationTimestamp": "2027-01-03T00:48:29Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4trcv-6c2fc418-8f5e-4305-8837-05943b143f84', '2027-01-03 00:48:29.119+00', 'system:kube-scheduler', 'kube-scheduler', 'update', '', 'persistentvolumeclaims', '', 'PersistentVolumeClaim', 'default', 'notes', 323, '[{"path": "metadata.annotations", "after": {"volume.kubernetes.io/selected-node": "old-node"}}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4trdl-f1dd9bfb-9f76-4a02-857d-e1d0332d3254', '2027-01-03 00:48:29.145+00', 'system:serviceaccount:kube-system:persistent-volume-binder', 'kube-controller-manager', 'create', '', 'persistentvolumes', '', 'PersistentVolume', '', 'pvc-a253943e-16b0-44f7-bb30-d2eca3c239af', 324, '[{"path": "", "after": {"kind": "PersistentVolume", "spec": {"local": {"path": "/tmp/tmp.Egt78Mma74/nodes/old-node/local-volumes/pvc-a253943e-16b0-44f7-bb30-d2eca3c239af"}, "capacity": {"storage": "1Mi"}, "claimRef": {"uid": "a253943e-16b0-44f7-bb30-d2eca3c239af", "kind": "PersistentVolumeClaim", "name": "notes", "namespace": "default", "apiVersion": "v1", "resourceVersion": "323"}, "volumeMode": "Filesystem", "accessModes": ["ReadWriteOnce"], "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "values": ["old-node"], "operator": "In"}]}]}}, "storageClassName": "local-path", "persistentVolumeReclaimPolicy": "Delete"}, "metadata": {"uid": "4f3cca8d-7541-4616-9a3c-fc9460b0d7e9", "name": "pvc-a253943e-16b0-44f7-bb30-d2eca3c239af", "finalizers": ["external-provisioner.volume.kubernetes.io/finalizer", "kubernetes.io/pv-protection"], "annotations": {"pv.kubernetes.io/provisioned-by": "nestor.dev/local-path"}, "creationTimestamp": "2027-01-03T00:48:29Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4treh-3b494e5e-8dd9-4ffe-89f3-82dbed4f6d2f', '2027-01-03 00:48:29.177+00', 'system:serviceaccount:kube-system:persistent-volume-binder', 'kube-controller-manager', 'update', '', 'persistentvolumeclaims', '', 'PersistentVolumeClaim', 'default', 'notes', 327, '[{"path": "spec.volumeName", "after": "pvc-a253943e-16b0-44f7-bb30-d2eca3c239af"}, {"path": "metadata.annotations[\"pv.kubernetes.io/bind-completed\"]", "after": "yes"}, {"path": "metadata.annotations[\"pv.kubernetes.io/bound-by-controller\"]", "after": "yes"}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4trgj-410d6dfc-1506-4b7c-976c-a593004bb31e', '2027-01-03 00:48:29.251+00', 'system:kube-scheduler', 'kube-scheduler', 'update', '', 'pods', 'binding', 'Pod', 'default', 'writer', 328, '[{"path": "spec.nodeName", "after": "old-node"}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4ts0m-8fbfe657-17ea-455d-bd1f-0a8ee85e2076', '2027-01-03 00:48:29.974+00', 'kubernetes-admin', 'kubectl-annotate', 'update', '', 'secrets', '', 'Secret', 'default', 'copied', 340, '[{"path": "metadata.annotations[\"example.com/password\"]", "after": "(hidden)"}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4ts40-26579eda-c717-4297-85d5-28e9823dfce7', '2027-01-03 00:48:30.096+00', 'kubernetes-admin', 'kubectl-label', 'update', '', 'secrets', '', 'Secret', 'default', 'copied', 341, '[{"path": "metadata.labels.team", "after": "office", "before": "shop"}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4tsoz-8075e08f-c987-4dda-9eae-14b0fc02645d', '2027-01-03 00:48:30.851+00', 'system:node:old-node', 'kubelet', 'update', '', 'nodes', '', 'Node', '', 'old-node', 343, '[{"path": "metadata.annotations[\"nestor.dev/local-path-records\"]", "after": "{\"pvc-a253943e-16b0-44f7-bb30-d2eca3c239af\":{\"claim\":{\"name\":\"default/notes\",\"uid\":\"a253943e-16b0-44f7-bb30-d2eca3c239af\",\"createdAt\":\"2027-01-03T00:48:28Z\"},\"size\":\"1Mi\"}}"}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4vpoi-0317306c-763d-4436-893e-d8b78fd1d2e8', '2027-01-03 00:50:00.258+00', 'kubernetes-admin', 'kubectl', 'update', '', 'pods', '', 'Pod', 'default', 'writer', 383, '[{"path": "metadata.deletionTimestamp", "after": "2027-01-03T00:50:00Z"}, {"path": "metadata.deletionGracePeriodSeconds", "after": 0}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4vpon-28e37bf0-a0da-46ca-aacb-0490ba626f87', '2027-01-03 00:50:00.263+00', 'kubernetes-admin', 'kubectl', 'delete', '', 'pods', '', 'Pod', 'default', 'writer', 384, '[{"path": "", "before": {"kind": "Pod", "spec": {"volumes": [{"name": "notes", "persistentVolumeClaim": {"claimName": "notes"}}, {"name": "kube-api-access-lbw7j", "projected": {"sources": [{"serviceAccountToken": {"path": "token", "expirationSeconds": 3607}}, {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}}, {"downwardAPI": {"items": [{"path": "namespace", "fieldRef": {"fieldPath": "metadata.namespace", "apiVersion": "v1"}}]}}], "defaultMode": 420}}], "nodeName": "old-node", "priority": 0, "dnsPolicy": "ClusterFirst", "containers": [{"args": ["fs.mkdirSync(''/notes/2026'');\nfs.writeFileSync(''/notes/2026/note'', ''Füße, 店'', { mode: 0o640 });\nconsole.log(''wrote a note: Füße, 店'');\nconsole.error(''ERROR nothing is wrong'');\nsetInterval(() => {}, 1000);\n"], "name": "writer", "image": "nestor.local/node", "command": ["node", "-e"], "resources": {}, "volumeMounts": [{"name": "notes", "mountPath": "/notes"}, {"name": "kube-api-access-lbw7j", "readOnly": true, "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount"}], "imagePullPolicy": "Always", "terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File"}], "tolerations": [{"key": "node.kubernetes.io/not-ready", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}, {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}], "restartPolicy": "Always", "schedulerName": "default-scheduler", "serviceAccount": "default", "securityContext": {}, "preemptionPolicy": "PreemptLowerPriority", "enableServiceLinks": true, "serviceAccountName": "default", "terminationGracePeriodSeconds": 0}, "metadata": {"uid": "cd8a6f63-d702-4949-b88d-11c7c54f3fd2", "name": "writer", "namespace": "default", "creationTimestamp": "2027-01-03T00:48:29Z", "deletionTimestamp": "2027-01-03T00:50:00Z", "deletionGracePeriodSeconds": 0}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4vpp0-2c3f774d-e52d-4320-b71e-d2b6dfa2bb38', '2027-01-03 00:50:00.276+00', 'kubernetes-admin', 'kubectl', 'delete', '', 'secrets', '', 'Secret', 'default', 'copied', 385, '[{"path": "", "before": {"data": "(hidden)", "kind": "Secret", "type": "Opaque", "metadata": {"uid": "2613420f-8570-4363-bd04-045e257c0a13", "name": "copied", "labels": {"team": "office"}, "namespace": "default", "annotations": "(hidden)", "creationTimestamp": "2027-01-03T00:48:29Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.events VALUES ('230ac07d-74a8-40bd-abf3-58fc7b56fde2', '2027-01-03 00:48:20+00', '2027-01-03 00:48:20+00', 'default', 'Node', 'old-node', 'Normal', 'Starting', 'Starting kubelet.', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('b7b328b2-c094-4b62-85e0-bdb36505693b', '2027-01-03 00:48:20+00', '2027-01-03 00:48:20+00', 'default', 'Node', 'old-node', 'Normal', 'RegisteredNode', 'Node old-node event: Registered Node old-node in Controller', 'node-controller', 1);
INSERT INTO dashboard.events VALUES ('20e6cf46-341f-46d8-b5b7-39fc841b3dc2', '2027-01-03 00:48:20+00', '2027-01-03 00:48:20+00', 'default', 'Node', 'old-node', 'Normal', 'NodeReady', 'Node old-node status is now: NodeReady', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('e42398c8-ae6a-4aa9-a31f-d6c6eb52dc2f', '2027-01-03 00:48:28+00', '2027-01-03 00:48:28+00', 'default', 'PersistentVolumeClaim', 'notes', 'Normal', 'WaitForFirstConsumer', 'waiting for first consumer to be created before binding', 'persistentvolume-controller', 1);
INSERT INTO dashboard.events VALUES ('942815db-7171-4d09-bf2e-ba84b0f6323d', '2027-01-03 00:48:29+00', '2027-01-03 00:48:29+00', 'default', 'PersistentVolumeClaim', 'notes', 'Normal', 'ProvisioningSucceeded', 'Successfully provisioned volume pvc-a253943e-16b0-44f7-bb30-d2eca3c239af', 'nestor.dev/local-path', 1);
INSERT INTO dashboard.events VALUES ('7b1b935a-9c6a-4234-9f63-537e59dc29ec', '2027-01-03 00:48:29.328+00', '2027-01-03 00:48:29.328+00', 'default', 'Pod', 'writer', 'Normal', 'Scheduled', 'Successfully assigned default/writer to old-node', 'default-scheduler', 1);
INSERT INTO dashboard.events VALUES ('35b404d1-9b05-4163-ac53-33f2eb9bf49d', '2027-01-03 00:48:29+00', '2027-01-03 00:48:29+00', 'default', 'Pod', 'writer', 'Normal', 'Pulling', 'Pulling image "nestor.local/node"', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('089dd073-cf50-4606-ab27-c8199bde19f0', '2027-01-03 00:48:29+00', '2027-01-03 00:48:29+00', 'default', 'Pod', 'writer', 'Normal', 'Pulled', 'Successfully pulled image "nestor.local/node" in 16ms (16ms including waiting). Image size: 134284476 bytes.', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('e12e2871-a7bd-4b9d-b252-2af89c0de459', '2027-01-03 00:48:29+00', '2027-01-03 00:48:29+00', 'default', 'Pod', 'writer', 'Normal', 'Created', 'Container created', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('836a7d42-04db-44c3-a463-25e81e5d63c8', '2027-01-03 00:48:29+00', '2027-01-03 00:48:29+00', 'default', 'Pod', 'writer', 'Normal', 'Started', 'Container started', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('a7ce169c-bfa9-4b74-878b-d3357e5e3f2e', '2027-01-03 00:50:00+00', '2027-01-03 00:50:00+00', 'default', 'Pod', 'writer', 'Normal', 'Killing', 'Stopping container writer', 'kubelet', 1);
INSERT INTO dashboard.migrations VALUES (1, 1766500000000, 'CreateSessions1766500000000');
INSERT INTO dashboard.migrations VALUES (2, 1766510000000, 'CreateHistory1766510000000');
INSERT INTO dashboard.migrations VALUES (3, 1766520000000, 'AddTraffic1766520000000');
INSERT INTO dashboard.migrations VALUES (4, 1766530000000, 'HideSecretAnnotations1766530000000');
INSERT INTO dashboard.migrations VALUES (5, 1766540000000, 'AddStorage1766540000000');
INSERT INTO dashboard.usage VALUES (60, 'Pod', 'default', 'writer', '2027-01-03 00:49:00+00', 0.000260055, 10489856, NULL, NULL, NULL);
INSERT INTO dashboard.usage VALUES (60, 'Node', '', 'old-node', '2027-01-03 00:49:00+00', 0.031331245, 994332672, NULL, NULL, NULL);
INSERT INTO logs.block_2027010300 VALUES (1, 2, 2027010300, 1798937309858773, 1798937309859649, '{1}', '''a'' ''error'' ''füße'' ''is'' ''note'' ''nothing'' ''wrong'' ''wrote'' ''店''', '\x6360400209dd0e8c0c0c0c20ccc00d00', '\x2b2fca2f49554854c8cb2f49b552703bbce7f0fc541d85a7bba673b90605f90781c43332f3d215328b15ca8bf2f3d201');
INSERT INTO logs.migrations VALUES (1, 1767000000000, 'CreateLogs1767000000000');
INSERT INTO logs.migrations VALUES (2, 1767000000001, 'CreateForwarding1767000000001');
INSERT INTO logs.migrations VALUES (3, 1767000000002, 'AddLastLine1767000000002');
INSERT INTO logs.progress VALUES (3, 2027010300);
INSERT INTO logs.source VALUES (1, 'old-node', '837fa070f9c40a00600306f8d3aad4eb9bb01bad816bbcdd04b6bd0fdadcf940', 'default', 'writer', 'cd8a6f63-d702-4949-b88d-11c7c54f3fd2', 'writer', 'Pod', 'writer', '{}', 7368447220998273, 2);
SELECT pg_catalog.setval('dashboard.migrations_id_seq', 5, true);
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
CREATE INDEX block_2027010300_end_time_idx ON logs.block_2027010300 USING btree (end_time);
CREATE INDEX block_first ON ONLY logs.block USING btree (first);
CREATE INDEX block_2027010300_first_idx ON logs.block_2027010300 USING btree (first);
CREATE INDEX block_words ON ONLY logs.block USING gin (words, sources) WITH (gin_pending_list_limit='16384');
CREATE INDEX block_2027010300_words_sources_idx ON logs.block_2027010300 USING gin (words, sources) WITH (gin_pending_list_limit='16384');
CREATE INDEX source_pod ON logs.source USING btree (namespace, pod);
ALTER INDEX logs.block_end ATTACH PARTITION logs.block_2027010300_end_time_idx;
ALTER INDEX logs.block_first ATTACH PARTITION logs.block_2027010300_first_idx;
ALTER INDEX logs.block_words ATTACH PARTITION logs.block_2027010300_words_sources_idx;
