--- kinds
Function | SELECT FROM pg_proc WHERE proname = 'rate' AND prokind = 'f'
Procedure | SELECT FROM pg_proc WHERE proname = 'deposit' AND prokind = 'p'
Aggregate | SELECT FROM pg_proc WHERE proname = 'turnover' AND prokind = 'a'
Trigger | SELECT FROM pg_trigger WHERE tgname = 'account_journal'
View | SELECT FROM pg_class WHERE relname = 'rich' AND relkind = 'v'

--- create
CREATE FUNCTION rate() RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 2';
CREATE FUNCTION rate(factor int, OUT result int) LANGUAGE plpgsql STRICT SET search_path = routines AS 'BEGIN result := rate() * factor; END';
CREATE TABLE account (id int PRIMARY KEY, balance int DEFAULT rate(5), stamps int NOT NULL DEFAULT 0) DISTRIBUTED BY (id) :placed;
CREATE TABLE frozen (id int PRIMARY KEY, interest int GENERATED ALWAYS AS (id * rate()) STORED);
CREATE TABLE journal (account int, what text);
CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.stamps := NEW.stamps + 1; RETURN NEW; END';
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO routines.journal VALUES (NEW.id, TG_OP); RETURN NULL; END';
CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE EXCEPTION 'refused'; END$$;
CREATE TRIGGER account_stamp BEFORE INSERT OR UPDATE OF balance ON account FOR EACH ROW EXECUTE FUNCTION stamp();
CREATE TRIGGER account_journal AFTER INSERT ON account FOR EACH ROW WHEN (NEW.id > 0) EXECUTE FUNCTION note();
CREATE TRIGGER account_off BEFORE DELETE ON account FOR EACH STATEMENT EXECUTE FUNCTION refuse();
ALTER TABLE account DISABLE TRIGGER account_off;
INSERT INTO account (id) SELECT generate_series(1, 30);
INSERT INTO frozen VALUES (1), (2);
CREATE PROCEDURE deposit(who int, amount int) LANGUAGE plpgsql AS 'BEGIN UPDATE routines.account SET balance = balance + amount WHERE id = who; END';
CREATE PROCEDURE forget(int) LANGUAGE SQL AS $$DELETE FROM routines.journal WHERE account = $1$$;
CREATE FUNCTION accounts() RETURNS SETOF account LANGUAGE sql STABLE SECURITY DEFINER AS 'SELECT * FROM routines.account';
CREATE VIEW rich AS SELECT id, balance FROM account WHERE balance > 10 WITH CHECK OPTION;
CREATE VIEW summary WITH (security_barrier) AS SELECT count(*) AS n, rate(sum(balance)::int) AS worth FROM rich;
CREATE TRIGGER summary_insert INSTEAD OF INSERT ON summary FOR EACH ROW EXECUTE FUNCTION refuse();
CREATE TYPE tally AS (total bigint, n int);
CREATE FUNCTION count_in(t tally, v int) RETURNS tally LANGUAGE sql STRICT AS 'SELECT t.total + v, t.n + 1';
CREATE FUNCTION tell(t tally) RETURNS text LANGUAGE sql AS $$SELECT t.total || ' in ' || t.n$$;
CREATE AGGREGATE turnover(int) (SFUNC = count_in, STYPE = tally, INITCOND = '(0,0)', FINALFUNC = tell);
CREATE AGGREGATE highest(int) (SFUNC = int4larger, STYPE = int);
CREATE VIEW totals AS SELECT turnover(balance), highest(balance) FROM account;
COMMENT ON AGGREGATE turnover(int) IS 'sum and count';
COMMENT ON FUNCTION rate(int) IS 'with a factor';
COMMENT ON VIEW rich IS 'above ten';
COMMENT ON TRIGGER account_stamp ON account IS 'counts writes';

--- change
CALL deposit(1, 90);
-- the stored values of frozen.interest stay those of the old rate
CREATE OR REPLACE FUNCTION rate() RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 3';
REVOKE EXECUTE ON FUNCTION accounts() FROM PUBLIC;
GRANT EXECUTE ON FUNCTION accounts() TO clerk;

--- use
SELECT sum(stamps) || ' ' || (SELECT count(*) FROM journal) FROM account => 31 30
SELECT sum(interest) FROM frozen => 6
SELECT worth FROM summary => 300
SELECT turnover || ', ' || highest FROM totals => 390 in 30, 100
INSERT INTO account (id) VALUES (100) RETURNING balance || ' ' || stamps => 15 1
CALL forget(1)
SELECT count(*) FROM journal => 30
CALL deposit(2, 5)
SELECT n FROM summary => 3
UPDATE rich SET balance = 0 WHERE id = 1 => 44000
INSERT INTO summary VALUES (1, 1) => P0001
DELETE FROM account WHERE id = 3
SET ROLE stranger
SELECT count(*) FROM accounts() => 42501
SET ROLE clerk
SELECT count(*) FROM accounts() => 30
