--- kinds
Enum | SELECT FROM pg_type WHERE typname = 'mood' AND typtype = 'e'
Domain | SELECT FROM pg_type WHERE typname = 'percent' AND typtype = 'd'
CompositeType | SELECT FROM pg_type WHERE typname = 'address' AND typtype = 'c'

--- create
CREATE TYPE mood AS ENUM ('sad', 'happy');
CREATE DOMAIN percent AS int DEFAULT 50 CHECK (VALUE BETWEEN 0 AND 100);
CREATE TYPE address AS (street text, feels mood);
CREATE TABLE person (id int PRIMARY KEY, feels mood, history mood[], battery percent, home address) DISTRIBUTED BY (id) :placed;
INSERT INTO person SELECT g, 'happy', '{sad,happy}', g + 60, ROW('Main', 'sad')::address FROM generate_series(1, 30) AS x(g);
CREATE INDEX ON person (feels);
CREATE TABLE scalar (
    id uuid PRIMARY KEY, b bool, s smallint, r real, d float8, n numeric, c char(3), y bytea, day date, t time, ts timestamp, tz timestamptz,
    span interval, j json, jb jsonb, a int[], range int4range, words tsvector, ip inet, bits varbit
) DISTRIBUTED BY (id) :placed;
INSERT INTO scalar VALUES
    ('00000000-0000-4000-8000-000000000001', true, -1, 0.1, '-0', 1.500, 'a', '\x00ff', '2024-02-29', '23:59:59.999999', '2024-01-01 10:00',
     '2024-01-01 10:00+03', '1 mon -2 days 3 s', '{"b": 1,  "a": 2}', '{"b": [1.0]}', '{{1,NULL},{3,4}}', '[1,5)', 'a:1 b:2', '10.0.0.1/8', '101');
INSERT INTO scalar (id, r, d, n, ts) VALUES ('00000000-0000-4000-8000-000000000002', 'NaN', 'Infinity', 1e-20, 'infinity');
COMMENT ON TYPE mood IS 'how one feels';
ALTER TYPE mood OWNER TO keeper;

--- change
ALTER TYPE mood ADD VALUE 'calm' BEFORE 'happy';
ALTER TYPE mood RENAME VALUE 'sad' TO 'blue';
UPDATE person SET feels = 'calm' WHERE id <= 10;
-- the stored rows violate this check
ALTER DOMAIN percent ADD CONSTRAINT low CHECK (VALUE < 80) NOT VALID;

--- use
SELECT count(*) FROM person WHERE feels < 'happy' => 10
SELECT (home).feels || ' ' || history::text FROM person WHERE id = 1 => blue {blue,happy}
INSERT INTO person (id) VALUES (100) RETURNING battery => 50
INSERT INTO person (id, battery) VALUES (101, 90) => 23514
INSERT INTO person (id, feels) VALUES (101, 'sad') => 22P02
SELECT tz FROM scalar WHERE b => 2024-01-01 16:00:00+09
