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
INSERT INTO dashboard.changes VALUES ('0myf4tr86-8aa94edb-ef6e-4541-bb99-159d8da7d0ba', '2027-01-03 00:48:28.95+00', 'kubernetes-admin', 'kubectl', 'create', '', 'persistentvolumeclaims', '', 'PersistentVolumeClaim', 'default', 'notes', 316, '[{"path": "", "after": {"kind": "PersistentVolumeClaim", "spec": {"resources": {"requests": {"storage": "1Mi"}}, "volumeMode": "Filesystem", "accessModes": ["ReadWriteOnce"], "storageClassName": "local-path"}, "metadata": {"uid": "b99e5e40-1d27-49c8-ab5b-9b539a4ab10b", "name": "notes", "namespace": "default", "finalizers": ["kubernetes.io/pvc-protection"], "creationTimestamp": "2027-01-03T00:48:28Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4tr8y-ecddb845-d9fe-4e48-b343-9c53b8e8af07', '2027-01-03 00:48:28.978+00', 'kubernetes-admin', 'kubectl', 'create', '', 'pods', '', 'Pod', 'default', 'writer', 318, '[{"path": "", "after": {"kind": "Pod", "spec": {"volumes": [{"name": "notes", "persistentVolumeClaim": {"claimName": "notes"}}, {"name": "kube-api-access-l74cs", "projected": {"sources": [{"serviceAccountToken": {"path": "token", "expirationSeconds": 3607}}, {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}}, {"downwardAPI": {"items": [{"path": "namespace", "fieldRef": {"fieldPath": "metadata.namespace", "apiVersion": "v1"}}]}}], "defaultMode": 420}}], "priority": 0, "dnsPolicy": "ClusterFirst", "containers": [{"args": ["fs.mkdirSync(''/notes/2026'');\nfs.writeFileSync(''/notes/2026/note'', ''Füße, 店'', { mode: 0o640 });\nconsole.log(''wrote a note: Füße, 店'');\nconsole.error(''ERROR nothing is wrong'');\nsetInterval(() => {}, 1000);\n"], "name": "writer", "image": "nestor.local/node", "command": ["node", "-e"], "resources": {}, "volumeMounts": [{"name": "notes", "mountPath": "/notes"}, {"name": "kube-api-access-l74cs", "readOnly": true, "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount"}], "imagePullPolicy": "Always", "terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File"}], "tolerations": [{"key": "node.kubernetes.io/not-ready", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}, {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}], "restartPolicy": "Always", "schedulerName": "default-scheduler", "serviceAccount": "default", "securityContext": {}, "preemptionPolicy": "PreemptLowerPriority", "enableServiceLinks": true, "serviceAccountName": "default", "terminationGracePeriodSeconds": 0}, "metadata": {"uid": "83fd6ab9-f86a-4437-a8a1-782845a43958", "name": "writer", "namespace": "default", "creationTimestamp": "2027-01-03T00:48:28Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4trba-7af05263-2156-4c10-8a42-7a40260ea4da', '2027-01-03 00:48:29.062+00', 'kubernetes-admin', 'kubectl', 'create', '', 'secrets', '', 'Secret', 'default', 'copied', 320, '[{"path": "", "after": {"data": "(hidden)", "kind": "Secret", "type": "Opaque", "metadata": {"uid": "7006009c-c65e-4a56-b5f1-c3319ca7ac89", "name": "copied", "labels": {"team": "shop"}, "namespace": "default", "annotations": "(hidden)", "creationTimestamp": "2027-01-03T00:48:29Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4trbz-f142f7cc-5da7-49b2-b07f-086863f2eda7', '2027-01-03 00:48:29.087+00', 'system:kube-scheduler', 'kube-scheduler', 'update', '', 'persistentvolumeclaims', '', 'PersistentVolumeClaim', 'default', 'notes', 321, '[{"path": "metadata.annotations", "after": {"volume.kubernetes.io/selected-node": "old-node"}}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4trdx-68fc1111-e6cb-4eec-ab1a-cbfde180e28c', '2027-01-03 00:48:29.157+00', 'system:serviceaccount:kube-system:persistent-volume-binder', 'kube-controller-manager', 'create', '', 'persistentvolumes', '', 'PersistentVolume', '', 'pvc-b99e5e40-1d27-49c8-ab5b-9b539a4ab10b', 322, '[{"path": "", "after": {"kind": "PersistentVolume", "spec": {"local": {"path": "/tmp/tmp.nHYpLEmKsU/nodes/old-node/local-volumes/pvc-b99e5e40-1d27-49c8-ab5b-9b539a4ab10b"}, "capacity": {"storage": "1Mi"}, "claimRef": {"uid": "b99e5e40-1d27-49c8-ab5b-9b539a4ab10b", "kind": "PersistentVolumeClaim", "name": "notes", "namespace": "default", "apiVersion": "v1", "resourceVersion": "321"}, "volumeMode": "Filesystem", "accessModes": ["ReadWriteOnce"], "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "values": ["old-node"], "operator": "In"}]}]}}, "storageClassName": "local-path", "persistentVolumeReclaimPolicy": "Delete"}, "metadata": {"uid": "09c20ec1-b82a-403b-8b0b-0fdafb4b5552", "name": "pvc-b99e5e40-1d27-49c8-ab5b-9b539a4ab10b", "finalizers": ["external-provisioner.volume.kubernetes.io/finalizer", "kubernetes.io/pv-protection"], "annotations": {"pv.kubernetes.io/provisioned-by": "nestor.dev/local-path"}, "creationTimestamp": "2027-01-03T00:48:29Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4trgo-34589a8f-769e-40ad-88c8-476a5019e103', '2027-01-03 00:48:29.256+00', 'system:serviceaccount:kube-system:persistent-volume-binder', 'kube-controller-manager', 'update', '', 'persistentvolumeclaims', '', 'PersistentVolumeClaim', 'default', 'notes', 325, '[{"path": "spec.volumeName", "after": "pvc-b99e5e40-1d27-49c8-ab5b-9b539a4ab10b"}, {"path": "metadata.annotations[\"pv.kubernetes.io/bind-completed\"]", "after": "yes"}, {"path": "metadata.annotations[\"pv.kubernetes.io/bound-by-controller\"]", "after": "yes"}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4trh2-fb71db1e-8b83-40ee-b6cb-fea346d870d9', '2027-01-03 00:48:29.27+00', 'system:kube-scheduler', 'kube-scheduler', 'update', '', 'pods', 'binding', 'Pod', 'default', 'writer', 326, '[{"path": "spec.nodeName", "after": "old-node"}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4ts08-c6b3a8a3-af5f-49c2-9e6d-44c3b54ccf4f', '2027-01-03 00:48:29.96+00', 'kubernetes-admin', 'kubectl-annotate', 'update', '', 'secrets', '', 'Secret', 'default', 'copied', 338, '[{"path": "metadata.annotations[\"example.com/password\"]", "after": "(hidden)"}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4ts3a-81c7e9a8-c9b9-48af-9560-b67b2a97415d', '2027-01-03 00:48:30.07+00', 'kubernetes-admin', 'kubectl-label', 'update', '', 'secrets', '', 'Secret', 'default', 'copied', 339, '[{"path": "metadata.labels.team", "after": "office", "before": "shop"}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4vpne-1b22ae19-21ae-4bc1-9ce2-c6bfd136092d', '2027-01-03 00:50:00.218+00', 'kubernetes-admin', 'kubectl', 'update', '', 'pods', '', 'Pod', 'default', 'writer', 380, '[{"path": "metadata.deletionTimestamp", "after": "2027-01-03T00:50:00Z"}, {"path": "metadata.deletionGracePeriodSeconds", "after": 0}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4vpnk-a7ebe548-c878-47ee-89a5-aef0636bdd75', '2027-01-03 00:50:00.224+00', 'kubernetes-admin', 'kubectl', 'delete', '', 'pods', '', 'Pod', 'default', 'writer', 381, '[{"path": "", "before": {"kind": "Pod", "spec": {"volumes": [{"name": "notes", "persistentVolumeClaim": {"claimName": "notes"}}, {"name": "kube-api-access-l74cs", "projected": {"sources": [{"serviceAccountToken": {"path": "token", "expirationSeconds": 3607}}, {"configMap": {"name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}]}}, {"downwardAPI": {"items": [{"path": "namespace", "fieldRef": {"fieldPath": "metadata.namespace", "apiVersion": "v1"}}]}}], "defaultMode": 420}}], "nodeName": "old-node", "priority": 0, "dnsPolicy": "ClusterFirst", "containers": [{"args": ["fs.mkdirSync(''/notes/2026'');\nfs.writeFileSync(''/notes/2026/note'', ''Füße, 店'', { mode: 0o640 });\nconsole.log(''wrote a note: Füße, 店'');\nconsole.error(''ERROR nothing is wrong'');\nsetInterval(() => {}, 1000);\n"], "name": "writer", "image": "nestor.local/node", "command": ["node", "-e"], "resources": {}, "volumeMounts": [{"name": "notes", "mountPath": "/notes"}, {"name": "kube-api-access-l74cs", "readOnly": true, "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount"}], "imagePullPolicy": "Always", "terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File"}], "tolerations": [{"key": "node.kubernetes.io/not-ready", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}, {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute", "operator": "Exists", "tolerationSeconds": 300}], "restartPolicy": "Always", "schedulerName": "default-scheduler", "serviceAccount": "default", "securityContext": {}, "preemptionPolicy": "PreemptLowerPriority", "enableServiceLinks": true, "serviceAccountName": "default", "terminationGracePeriodSeconds": 0}, "metadata": {"uid": "83fd6ab9-f86a-4437-a8a1-782845a43958", "name": "writer", "namespace": "default", "creationTimestamp": "2027-01-03T00:48:28Z", "deletionTimestamp": "2027-01-03T00:50:00Z", "deletionGracePeriodSeconds": 0}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.changes VALUES ('0myf4vpny-37d3ea0f-4d81-4422-86c0-e5c12e3bf24c', '2027-01-03 00:50:00.238+00', 'kubernetes-admin', 'kubectl', 'delete', '', 'secrets', '', 'Secret', 'default', 'copied', 382, '[{"path": "", "before": {"data": "(hidden)", "kind": "Secret", "type": "Opaque", "metadata": {"uid": "7006009c-c65e-4a56-b5f1-c3319ca7ac89", "name": "copied", "labels": {"team": "office"}, "namespace": "default", "annotations": "(hidden)", "creationTimestamp": "2027-01-03T00:48:29Z"}, "apiVersion": "v1"}}]', false);
INSERT INTO dashboard.events VALUES ('98662e78-fe68-4100-baeb-f76b51831748', '2027-01-03 00:48:20+00', '2027-01-03 00:48:20+00', 'default', 'Node', 'old-node', 'Normal', 'Starting', 'Starting kubelet.', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('f0551144-d6e2-48cc-b52c-1bba1495b1fc', '2027-01-03 00:48:20+00', '2027-01-03 00:48:20+00', 'default', 'Node', 'old-node', 'Normal', 'RegisteredNode', 'Node old-node event: Registered Node old-node in Controller', 'node-controller', 1);
INSERT INTO dashboard.events VALUES ('6020972e-eb4c-47ae-b7a3-8b766dcd1980', '2027-01-03 00:48:20+00', '2027-01-03 00:48:20+00', 'default', 'Node', 'old-node', 'Normal', 'NodeReady', 'Node old-node status is now: NodeReady', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('06f2ce8d-3aa7-411a-9877-858187a5553f', '2027-01-03 00:48:28+00', '2027-01-03 00:48:28+00', 'default', 'PersistentVolumeClaim', 'notes', 'Normal', 'WaitForFirstConsumer', 'waiting for first consumer to be created before binding', 'persistentvolume-controller', 1);
INSERT INTO dashboard.events VALUES ('bee2f227-cefd-49b8-b2a8-1693dee22020', '2027-01-03 00:48:29+00', '2027-01-03 00:48:29+00', 'default', 'PersistentVolumeClaim', 'notes', 'Normal', 'ProvisioningSucceeded', 'Successfully provisioned volume pvc-b99e5e40-1d27-49c8-ab5b-9b539a4ab10b', 'nestor.dev/local-path', 1);
INSERT INTO dashboard.events VALUES ('cdb20e80-0dad-4f15-a308-99c727fad8ae', '2027-01-03 00:48:29.345+00', '2027-01-03 00:48:29.345+00', 'default', 'Pod', 'writer', 'Normal', 'Scheduled', 'Successfully assigned default/writer to old-node', 'default-scheduler', 1);
INSERT INTO dashboard.events VALUES ('a8c67b99-02b4-4988-8d70-b19236781505', '2027-01-03 00:48:29+00', '2027-01-03 00:48:29+00', 'default', 'Pod', 'writer', 'Normal', 'Pulling', 'Pulling image "nestor.local/node"', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('95e33bda-027a-469d-ac8e-37100d46ca1c', '2027-01-03 00:48:29+00', '2027-01-03 00:48:29+00', 'default', 'Pod', 'writer', 'Normal', 'Pulled', 'Successfully pulled image "nestor.local/node" in 11ms (11ms including waiting). Image size: 134284476 bytes.', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('9b10f133-e7fe-44ad-bfad-cae36ae89faf', '2027-01-03 00:48:29+00', '2027-01-03 00:48:29+00', 'default', 'Pod', 'writer', 'Normal', 'Created', 'Container created', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('d12a184d-54ee-46d7-9010-bdef26979218', '2027-01-03 00:48:29+00', '2027-01-03 00:48:29+00', 'default', 'Pod', 'writer', 'Normal', 'Started', 'Container started', 'kubelet', 1);
INSERT INTO dashboard.events VALUES ('c79e6a15-82bb-4caa-864c-6279c6be70bb', '2027-01-03 00:50:00+00', '2027-01-03 00:50:00+00', 'default', 'Pod', 'writer', 'Normal', 'Killing', 'Stopping container writer', 'kubelet', 1);
INSERT INTO dashboard.migrations VALUES (1, 1766500000000, 'CreateSessions1766500000000');
INSERT INTO dashboard.migrations VALUES (2, 1766510000000, 'CreateHistory1766510000000');
INSERT INTO dashboard.migrations VALUES (3, 1766520000000, 'AddTraffic1766520000000');
INSERT INTO dashboard.migrations VALUES (4, 1766530000000, 'HideSecretAnnotations1766530000000');
INSERT INTO dashboard.usage VALUES (60, 'Pod', 'default', 'writer', '2027-01-03 00:49:00+00', 0.000242183, 10371072, NULL, NULL);
INSERT INTO dashboard.usage VALUES (60, 'Node', '', 'old-node', '2027-01-03 00:49:00+00', 0.08525944, 1000861696, NULL, NULL);
INSERT INTO dashboard.usage VALUES (60, 'Pod', 'default', 'writer', '2027-01-03 00:50:00+00', 0.000179164, 10366976, 19.995335, 4.665578);
INSERT INTO dashboard.usage VALUES (60, 'Node', '', 'old-node', '2027-01-03 00:50:00+00', 0.017990405, 984518656, 0, 0);
INSERT INTO logs.block_2027010300 VALUES (1, 2, 2027010300, 1798937309852264, 1798937309853092, '{1}', '''a'' ''error'' ''füße'' ''is'' ''note'' ''nothing'' ''wrong'' ''wrote'' ''店''', '\x636040020f3a1d181918184098811b00', '\x2b2fca2f49554854c8cb2f49b552703bbce7f0fc541d85a7bba673b90605f90781c43332f3d215328b15ca8bf2f3d201');
INSERT INTO logs.migrations VALUES (1, 1767000000000, 'CreateLogs1767000000000');
INSERT INTO logs.migrations VALUES (2, 1767000000001, 'CreateForwarding1767000000001');
INSERT INTO logs.migrations VALUES (3, 1767000000002, 'AddLastLine1767000000002');
INSERT INTO logs.progress VALUES (3, 2027010300);
INSERT INTO logs.source VALUES (1, 'old-node', '32243c93737954b35e8ee135f7027772c65f717f4a67cef79e085920c6e5dfce', 'default', 'writer', '83fd6ab9-f86a-4437-a8a1-782845a43958', 'writer', 'Pod', 'writer', '{}', 7368447220973697, 2);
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
CREATE INDEX block_2027010300_end_time_idx ON logs.block_2027010300 USING btree (end_time);
CREATE INDEX block_first ON ONLY logs.block USING btree (first);
CREATE INDEX block_2027010300_first_idx ON logs.block_2027010300 USING btree (first);
CREATE INDEX block_words ON ONLY logs.block USING gin (words, sources) WITH (gin_pending_list_limit='16384');
CREATE INDEX block_2027010300_words_sources_idx ON logs.block_2027010300 USING gin (words, sources) WITH (gin_pending_list_limit='16384');
CREATE INDEX source_pod ON logs.source USING btree (namespace, pod);
ALTER INDEX logs.block_end ATTACH PARTITION logs.block_2027010300_end_time_idx;
ALTER INDEX logs.block_first ATTACH PARTITION logs.block_2027010300_first_idx;
ALTER INDEX logs.block_words ATTACH PARTITION logs.block_2027010300_words_sources_idx;
