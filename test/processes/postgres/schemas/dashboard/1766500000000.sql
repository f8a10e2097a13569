CREATE SCHEMA dashboard;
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
ALTER TABLE ONLY dashboard.migrations ALTER COLUMN id SET DEFAULT nextval('dashboard.migrations_id_seq'::regclass);
INSERT INTO dashboard.migrations VALUES (1, 1766500000000, 'CreateSessions1766500000000');
INSERT INTO dashboard.sessions VALUES ('\x01', 'anna', '["a"]', '\x02', '2100-01-01 00:00:00+00');
SELECT pg_catalog.setval('dashboard.migrations_id_seq', 1, true);
ALTER TABLE ONLY dashboard.migrations
    ADD CONSTRAINT "PK_8c82d7f526340ab734260ea46be" PRIMARY KEY (id);
ALTER TABLE ONLY dashboard.sessions
    ADD CONSTRAINT sessions_pkey PRIMARY KEY (id);
ALTER TABLE ONLY dashboard.sign_in_links
    ADD CONSTRAINT sign_in_links_pkey PRIMARY KEY (id);
CREATE INDEX sessions_expires_at ON dashboard.sessions USING btree (expires_at);
