-- What belongs to the cluster and not to a schema. The samples may use these users.
CREATE ROLE readers;
CREATE USER clerk PASSWORD 'Cl3rk-secret' CONNECTION LIMIT 5 VALID UNTIL '2100-01-01 00:00+00' IN ROLE readers;
CREATE USER keeper PASSWORD 'K33per-secret';
CREATE USER stranger PASSWORD 'Str4nger-secret';
GRANT readers TO keeper WITH ADMIN OPTION;
GRANT CREATE TABLE TO keeper;
ALTER USER clerk SET statement_timeout = 60000;
AUDIT POLICY dml_default BY stranger;
ALTER SYSTEM SET backup_keep = 9;

CREATE DATABASE gone;
DROP DATABASE gone;
CREATE DATABASE shop OWNER keeper;
ALTER DATABASE shop SET timezone = 'Asia/Tokyo';
COMMENT ON DATABASE shop IS 'the samples';
GRANT CREATE ON DATABASE shop TO clerk;

-- A table of another database, which no restore of the samples may touch.
CREATE TABLE bystander (id int PRIMARY KEY, note text) DISTRIBUTED BY (id) :placed;
INSERT INTO bystander SELECT g, 'n' || g FROM generate_series(1, 20) AS x(g);
