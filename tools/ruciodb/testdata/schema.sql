-- The tables and columns of Rucio's database that the package reads, with their keys.
CREATE TYPE letter AS ENUM ('A', 'B', 'C', 'D', 'F', 'I', 'L', 'N', 'O', 'R', 'S', 'T', 'U', 'W', 'X');

CREATE TABLE vos (vo varchar(3) PRIMARY KEY);
CREATE TABLE accounts (account varchar(25) PRIMARY KEY, account_type text, status text, email varchar(255));
CREATE TABLE account_attr_map (account varchar(25), key varchar(255), value varchar(255), PRIMARY KEY (account, key));
CREATE TABLE identities (identity varchar(2048), identity_type text, email varchar(255), PRIMARY KEY (identity, identity_type));
CREATE TABLE account_map (identity varchar(2048), identity_type text, account varchar(25), is_default boolean, PRIMARY KEY (identity, identity_type, account));
CREATE TABLE scopes (scope varchar(25) PRIMARY KEY, account varchar(25), status letter);

CREATE TABLE rses (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(), rse varchar(255), deleted boolean DEFAULT false, rse_type text DEFAULT 'DISK', deterministic boolean DEFAULT true,
  volatile boolean DEFAULT false, staging_area boolean DEFAULT false, availability_read boolean DEFAULT true, availability_write boolean DEFAULT true,
  availability_delete boolean DEFAULT true, city varchar(255), region_code varchar(2), country_name varchar(255), continent varchar(2), time_zone varchar(255),
  longitude float, latitude float, "ISP" varchar(255), "ASN" varchar(255), qos_class varchar(64)
);
CREATE TABLE rse_attr_map (rse_id uuid, key varchar(255), value varchar(255), PRIMARY KEY (rse_id, key));
CREATE TABLE rse_limits (rse_id uuid, name varchar(255), value bigint, PRIMARY KEY (rse_id, name));
CREATE TABLE rse_protocols (
  rse_id uuid, scheme varchar(255), hostname varchar(255), port integer, prefix varchar(1024), impl varchar(255), read_lan integer, write_lan integer,
  delete_lan integer, read_wan integer, write_wan integer, delete_wan integer, third_party_copy_read integer, third_party_copy_write integer,
  extended_attributes varchar(4000), PRIMARY KEY (rse_id, scheme, hostname, port)
);
CREATE TABLE distances (src_rse_id uuid, dest_rse_id uuid, distance integer, PRIMARY KEY (src_rse_id, dest_rse_id));
CREATE TABLE account_limits (account varchar(25), rse_id uuid, bytes bigint, PRIMARY KEY (account, rse_id));
CREATE TABLE account_glob_limits (account varchar(25), rse_expression varchar(3000), bytes bigint, PRIMARY KEY (account, rse_expression));

CREATE TABLE dids (
  scope varchar(25), name varchar(250), account varchar(25) DEFAULT 'root', did_type letter, is_open boolean, monotonic boolean DEFAULT false,
  hidden boolean DEFAULT false, suppressed boolean DEFAULT false, bytes bigint, length bigint, md5 varchar(32), adler32 varchar(8), expired_at timestamp,
  purge_replicas boolean DEFAULT true, events bigint, guid uuid, project varchar(50), datatype varchar(50), run_number integer, stream_name varchar(70),
  prod_step varchar(50), version varchar(50), campaign varchar(50), task_id integer, panda_id integer, lumiblocknr integer, provenance varchar(2),
  phys_group varchar(25), transient boolean DEFAULT false, eol_at timestamp, constituent boolean, access_cnt integer, accessed_at timestamp, closed_at timestamp,
  availability letter DEFAULT 'A', obsolete boolean DEFAULT false,
  created_at timestamp DEFAULT '2020-01-02 03:04:05', updated_at timestamp DEFAULT '2021-01-02 03:04:05', PRIMARY KEY (scope, name)
);
CREATE TABLE did_meta (scope varchar(25), name varchar(250), meta jsonb, PRIMARY KEY (scope, name));
CREATE TABLE contents (
  scope varchar(25), name varchar(250), child_scope varchar(25), child_name varchar(250), did_type letter, child_type letter, bytes bigint,
  adler32 varchar(8), md5 varchar(32), PRIMARY KEY (scope, name, child_scope, child_name)
);
CREATE TABLE replicas (rse_id uuid, scope varchar(25), name varchar(250), path varchar(1024), state letter, lock_cnt integer, tombstone timestamp, PRIMARY KEY (scope, name, rse_id));
CREATE TABLE rules (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(), account varchar(25), scope varchar(25), name varchar(250), did_type letter, state letter, error varchar(255),
  rse_expression varchar(3000), copies smallint, expires_at timestamp, weight varchar(255), locked boolean DEFAULT false, locks_ok_cnt bigint DEFAULT 0,
  locks_replicating_cnt bigint DEFAULT 0, locks_stuck_cnt bigint DEFAULT 0, source_replica_expression varchar(255), activity varchar(50), grouping letter,
  purge_replicas boolean DEFAULT false, ignore_availability boolean DEFAULT false, ignore_account_limit boolean DEFAULT false, comments varchar(255), child_rule_id uuid, notification letter DEFAULT 'C',
  priority integer DEFAULT 3, meta varchar(4000), eol_at timestamp, subscription_id uuid,
  created_at timestamp DEFAULT '2020-01-02 03:04:05'
);
CREATE UNIQUE INDEX ON rules (scope, name, account, rse_expression, copies);
CREATE TABLE locks (scope varchar(25), name varchar(250), rule_id uuid, rse_id uuid, state letter, PRIMARY KEY (scope, name, rule_id, rse_id));
CREATE INDEX ON locks (rule_id);
CREATE TABLE dataset_locks (LIKE locks INCLUDING ALL);
CREATE TABLE subscriptions (
  account varchar(25), name varchar(64), state letter, filter varchar(4000), replication_rules varchar(4000), comments varchar(4000), policyid smallint DEFAULT 0,
  retroactive boolean DEFAULT false, lifetime timestamp, UNIQUE (name, account)
);
CREATE TABLE bad_replicas (
  scope varchar(25), name varchar(250), rse_id uuid, reason varchar(255), state letter, created_at timestamp, expires_at timestamp,
  PRIMARY KEY (scope, name, rse_id, state, created_at)
);
CREATE INDEX ON bad_replicas (rse_id, state);
CREATE TABLE configs (section varchar(128), opt varchar(128), value varchar(4000), PRIMARY KEY (section, opt));
CREATE TABLE transfer_limits (rse_expression varchar(3000), activity varchar(50), direction letter, max_transfers bigint, volume bigint, strategy varchar(25));
CREATE TABLE quarantined_replicas (rse_id uuid, path varchar(1024), bytes bigint, scope varchar(25), name varchar(250), PRIMARY KEY (rse_id, path));
