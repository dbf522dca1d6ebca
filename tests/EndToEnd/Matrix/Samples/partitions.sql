--- kinds
Partition | SELECT FROM pg_class WHERE relname = 'event_old' AND relispartition

--- create
CREATE TABLE event (id int, year int, kind text DEFAULT 'a', PRIMARY KEY (id, year, kind)) PARTITION BY RANGE (year);
CREATE TABLE event_old PARTITION OF event FOR VALUES FROM (MINVALUE) TO (2020);
CREATE TABLE event_new PARTITION OF event FOR VALUES FROM (2020) TO (2030) PARTITION BY LIST (kind);
CREATE TABLE event_new_a PARTITION OF event_new FOR VALUES IN ('a');
CREATE TABLE event_new_rest PARTITION OF event_new DEFAULT;
CREATE INDEX event_year ON event (year);
INSERT INTO event SELECT g, 2010 + g % 20, (ARRAY['a', 'b'])[g % 2 + 1] FROM generate_series(1, 60) AS x(g);
CREATE TABLE hashed (id int PRIMARY KEY) PARTITION BY HASH (id);
CREATE TABLE hashed_0 PARTITION OF hashed FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE hashed_1 PARTITION OF hashed FOR VALUES WITH (MODULUS 2, REMAINDER 1);
INSERT INTO hashed SELECT generate_series(1, 30);
GRANT SELECT ON event_old TO clerk;
CREATE TABLE guarded (id int PRIMARY KEY) PARTITION BY RANGE (id);
CREATE TABLE guarded_low PARTITION OF guarded FOR VALUES FROM (0) TO (10);
CREATE TABLE guarded_high PARTITION OF guarded FOR VALUES FROM (10) TO (20);
CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'refused'; END $$;
CREATE TRIGGER refusing BEFORE INSERT ON guarded FOR EACH ROW EXECUTE FUNCTION refuse();
CREATE TABLE linked (id int PRIMARY KEY REFERENCES hashed) PARTITION BY RANGE (id);
CREATE TABLE linked_low PARTITION OF linked FOR VALUES FROM (0) TO (100);
CREATE TABLE linked_high PARTITION OF linked FOR VALUES FROM (100) TO (200);

--- change
ALTER TABLE linked_high DISABLE TRIGGER ALL;
CREATE TABLE event_future (kind text NOT NULL, year int NOT NULL, id int NOT NULL, PRIMARY KEY (id, year, kind));
INSERT INTO event_future VALUES ('a', 2035, 61);
ALTER TABLE event ATTACH PARTITION event_future FOR VALUES FROM (2030) TO (2040);
UPDATE event SET year = 2025 WHERE id = 2;
ALTER TABLE guarded_high DISABLE TRIGGER refusing;

--- use
SELECT count(*) FROM event => 61
SELECT tableoid::regclass FROM event WHERE id = 2 => event_new_a
INSERT INTO event VALUES (100, 2021, 'z')
SELECT count(*) FROM event_new_rest => 16
INSERT INTO event VALUES (101, 2050) => 23514
INSERT INTO hashed VALUES (7) => 23505
INSERT INTO guarded VALUES (1) => P0001
INSERT INTO guarded VALUES (11)
INSERT INTO linked VALUES (99) => 23503
INSERT INTO linked VALUES (199)
