CREATE SCHEMA logs;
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
CREATE TABLE logs.block_2026122300 (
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
ALTER TABLE ONLY logs.block_2026122300 ALTER COLUMN head SET STORAGE EXTERNAL;
ALTER TABLE ONLY logs.block_2026122300 ALTER COLUMN content SET STORAGE EXTERNAL;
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
ALTER TABLE ONLY logs.block ATTACH PARTITION logs.block_2026122300 FOR VALUES IN ('2026122300');
ALTER TABLE ONLY logs.migrations ALTER COLUMN id SET DEFAULT nextval('logs.migrations_id_seq'::regclass);
ALTER TABLE ONLY logs.source ALTER COLUMN id SET DEFAULT nextval('logs.source_id_seq'::regclass);
INSERT INTO logs.block_2026122300 VALUES (1, 2, 2026122300, 1798020000000000, 1798020001000000, '{1,2}', '''500'' ''connection'' ''error'' ''info'' ''level'' ''refused'' ''status''', '\x6360408086163d4746060606260606062e7600', '\x730d0af20f5248cecfcb4b4d2ec9cccf53284a4d2b2d4e4de1aa56ca492d4bcd51b252cacc4bcb57d2512a2e492c292d56b2323530a80500');
INSERT INTO logs.block_2026122300 VALUES (3, 1, 2026122300, 1798020002000000, 1798020002000000, '{1}', '''b'' ''it'' ''s'' ''字'' ''漢字''', '\x6360800046100500', '\xb349b2cb2c512fb6d14fb253605078b667d1d3b5d301');
INSERT INTO logs.forwarding VALUES ('elasticsearch https://elastic.example.com', '5f0c1f0e-6a52-4be4-9c37-0d5c9a2a7f11', 3);
INSERT INTO logs.migrations VALUES (1, 1767000000000, 'CreateLogs1767000000000');
INSERT INTO logs.migrations VALUES (2, 1767000000001, 'CreateForwarding1767000000001');
INSERT INTO logs.migrations VALUES (3, 1767000000002, 'AddLastLine1767000000002');
INSERT INTO logs.migrations VALUES (4, 1767000000003, 'AddNamespaceUid1767000000003');
INSERT INTO logs.progress VALUES (4, 2026122300);
INSERT INTO logs.source VALUES (1, 'node-0', 'c1', 'shop', 'web-1', 'u1', 'main', 'Deployment', 'web', '{"app": "web"}', 7362088960000200, 4);
INSERT INTO logs.source VALUES (2, 'node-1', 'c2', 'shop', 'api-0', 'u2', 'main', 'StatefulSet', 'api', '{}', 7362088960000300, 4, 'n1');
SELECT pg_catalog.setval('logs.migrations_id_seq', 4, true);
SELECT pg_catalog.setval('logs.source_id_seq', 2, true);
ALTER TABLE ONLY logs.migrations
    ADD CONSTRAINT "PK_8c82d7f526340ab734260ea46be" PRIMARY KEY (id);
ALTER TABLE ONLY logs.forwarding
    ADD CONSTRAINT forwarding_pkey PRIMARY KEY (name);
ALTER TABLE ONLY logs.source
    ADD CONSTRAINT source_node_container_id_key UNIQUE (node, container_id);
ALTER TABLE ONLY logs.source
    ADD CONSTRAINT source_pkey PRIMARY KEY (id);
CREATE INDEX block_end ON ONLY logs.block USING btree (end_time);
CREATE INDEX block_2026122300_end_time_idx ON logs.block_2026122300 USING btree (end_time);
CREATE INDEX block_first ON ONLY logs.block USING btree (first);
CREATE INDEX block_2026122300_first_idx ON logs.block_2026122300 USING btree (first);
CREATE INDEX block_words ON ONLY logs.block USING gin (words, sources) WITH (gin_pending_list_limit='16384');
CREATE INDEX block_2026122300_words_sources_idx ON logs.block_2026122300 USING gin (words, sources) WITH (gin_pending_list_limit='16384');
CREATE INDEX source_pod ON logs.source USING btree (namespace, pod);
ALTER INDEX logs.block_end ATTACH PARTITION logs.block_2026122300_end_time_idx;
ALTER INDEX logs.block_first ATTACH PARTITION logs.block_2026122300_first_idx;
ALTER INDEX logs.block_words ATTACH PARTITION logs.block_2026122300_words_sources_idx;
