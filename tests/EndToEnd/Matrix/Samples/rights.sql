--- kinds
User | SELECT FROM pg_roles WHERE rolname = 'clerk' AND rolcanlogin
Role | SELECT FROM pg_roles WHERE rolname = 'readers' AND NOT rolcanlogin
Schema | SELECT FROM pg_namespace WHERE nspname = 'rights' AND nspacl IS NOT NULL
Database | SELECT FROM pg_database WHERE datname = 'shop' AND datacl IS NOT NULL
Privilege | SELECT FROM _pico_privilege WHERE object_type = 'universe' AND grantee_id > 31
DefaultPrivilege | SELECT FROM pg_default_acl
Policy PolicyCommand.All | SELECT FROM pg_policy WHERE polcmd = '*'
PolicyCommand.Select | SELECT FROM pg_policy WHERE polcmd = 'r'
PolicyCommand.Insert | SELECT FROM pg_policy WHERE polcmd = 'a'
PolicyCommand.Update | SELECT FROM pg_policy WHERE polcmd = 'w'
PolicyCommand.Delete | SELECT FROM pg_policy WHERE polcmd = 'd'

--- create
ALTER SCHEMA rights OWNER TO keeper;
COMMENT ON SCHEMA rights IS 'who may do what';
CREATE TABLE letter (id int PRIMARY KEY, reader text, secret bool DEFAULT false) DISTRIBUTED BY (id) :placed;
INSERT INTO letter SELECT g, (ARRAY['clerk', 'keeper', 'nobody'])[g % 3 + 1], g > 27 FROM generate_series(1, 30) AS x(g);
ALTER TABLE letter OWNER TO keeper;
ALTER TABLE letter ENABLE ROW LEVEL SECURITY;
ALTER TABLE letter FORCE ROW LEVEL SECURITY;
CREATE POLICY reads ON letter FOR SELECT USING (reader = current_user);
CREATE POLICY writes ON letter FOR INSERT TO readers WITH CHECK (reader = current_user);
CREATE POLICY edits ON letter FOR UPDATE TO keeper USING (true);
CREATE POLICY burns ON letter FOR DELETE USING (false);
GRANT SELECT, INSERT, DELETE ON letter TO readers;
CREATE TABLE notice (id int PRIMARY KEY);
GRANT SELECT ON notice TO clerk WITH GRANT OPTION;
GRANT SELECT ON letter TO stranger;
CREATE TABLE wage (id int PRIMARY KEY, gone int, name text, amount int) DISTRIBUTED BY (id) :placed;
INSERT INTO wage SELECT g, g, 'n' || g, g FROM generate_series(1, 10) AS x(g);
GRANT SELECT (id, name), UPDATE (name) ON wage TO stranger;
-- foreign key actions run as the owner of the referencing table, and admin's stored expressions are restricted
CREATE SEQUENCE guarded;
CREATE TABLE office (name text PRIMARY KEY) DISTRIBUTED BY (name) :placed;
INSERT INTO office VALUES ('admin'), ('keeper'), ('north'), ('south');
GRANT SELECT, DELETE ON office TO stranger;
CREATE TABLE desk (id int PRIMARY KEY, office text DEFAULT current_user REFERENCES office ON DELETE SET DEFAULT)
    DISTRIBUTED BY (id) :placed;
INSERT INTO desk VALUES (1, 'north');
ALTER TABLE desk OWNER TO keeper;
CREATE TABLE safe (id int PRIMARY KEY, office text REFERENCES office ON DELETE SET NULL) DISTRIBUTED BY (id) :placed;
INSERT INTO safe VALUES (1, 'south');
ALTER TABLE safe ADD CONSTRAINT planted CHECK (setval('rights.guarded', 666) > 0) NOT VALID;

--- change
CREATE POLICY public_only ON letter AS RESTRICTIVE USING (NOT secret);
REVOKE SELECT ON letter FROM stranger;
ALTER TABLE wage DROP COLUMN gone;
-- a restore must not apply this to the tables that are older
ALTER DEFAULT PRIVILEGES IN SCHEMA rights GRANT SELECT ON TABLES TO stranger;

--- use
SELECT last_value FROM guarded => 1
CREATE TABLE fresh (id int PRIMARY KEY)
SELECT has_table_privilege('stranger', 'fresh', 'SELECT') => t
ALTER TABLE safe VALIDATE CONSTRAINT planted => 42501
SET ROLE stranger
DELETE FROM office WHERE name = 'south' => 42501
DELETE FROM office WHERE name = 'north'
SELECT count(*) FROM letter => 42501
SELECT count(*) FROM notice => 42501
UPDATE wage SET name = 'new' WHERE id = 3
SELECT name FROM wage WHERE id = 3 => new
SELECT amount FROM wage => 42501
UPDATE wage SET amount = 0 => 42501
SET ROLE keeper
SELECT office FROM desk => keeper
SELECT count(*) FROM letter => 9
SET ROLE clerk
INSERT INTO letter VALUES (100, 'keeper') => 42501
INSERT INTO letter VALUES (100, 'clerk')
DELETE FROM letter
SELECT count(*) FROM letter => 10
GRANT SELECT ON notice TO stranger
SELECT has_table_privilege('stranger', 'notice', 'SELECT') => t
