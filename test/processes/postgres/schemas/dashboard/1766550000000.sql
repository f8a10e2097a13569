CREATE SCHEMA dashboard;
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
ALTER TABLE ONLY dashboard.migrations ALTER COLUMN id SET DEFAULT nextval('dashboard.migrations_id_seq'::regclass);
INSERT INTO dashboard.migrations VALUES (1, 1766500000000, 'CreateSessions1766500000000');
INSERT INTO dashboard.migrations VALUES (2, 1766510000000, 'CreateHistory1766510000000');
INSERT INTO dashboard.migrations VALUES (3, 1766520000000, 'AddTraffic1766520000000');
INSERT INTO dashboard.migrations VALUES (4, 1766530000000, 'HideSecretAnnotations1766530000000');
INSERT INTO dashboard.migrations VALUES (5, 1766540000000, 'AddStorage1766540000000');
INSERT INTO dashboard.migrations VALUES (6, 1766550000000, 'AddNamespaceUid1766550000000');
SELECT pg_catalog.setval('dashboard.migrations_id_seq', 6, true);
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
CREATE INDEX changes_object ON dashboard.changes USING btree (namespace, name, "time", id);
CREATE INDEX changes_time ON dashboard.changes USING btree ("time", id);
CREATE INDEX events_object ON dashboard.events USING btree (namespace, name, "time", id);
CREATE INDEX events_time ON dashboard.events USING btree ("time", id);
CREATE INDEX sessions_expires_at ON dashboard.sessions USING btree (expires_at);
CREATE INDEX usage_time ON dashboard.usage USING brin ("time");
INSERT INTO dashboard.usage (resolution, kind, namespace, name, "time", cpu, memory, storage, namespace_uid) VALUES (60, 'PersistentVolumeClaim', 'shop', 'data', '2026-01-01 00:00:00+00', 0, 0, 373293056, 'n1');
