CREATE TABLE kinds (id INT PRIMARY KEY, whole BIGINT, near DOUBLE PRECISION, exact NUMERIC, words TEXT, few VARCHAR(9), flag BOOLEAN, uid UUID, bytes BYTEA, doc JSONB,
    day DATE, clock TIME, local TIMESTAMP, moment TIMESTAMPTZ, span INTERVAL, list INT[], names TEXT[]);
INSERT INTO kinds SELECT i, i * 3000000007 - 9000000000, -i / 3.0, i * 12345678901234567.89, repeat('ü' || i, i % 5), 'é' || i, i % 2 = 0, md5(i::TEXT)::UUID, decode(repeat(md5(i::TEXT), i % 3), 'hex'),
    '{"a": [1, null, {"b": "c"}]}', DATE '2000-02-28' + i, TIME '00:00:01.5', TIMESTAMP '1999-12-31 23:59:59.5' + i * INTERVAL '1 hour', TIMESTAMPTZ '2026-01-01 00:00:00+03', i * INTERVAL '1 month 2 days',
    ARRAY[i, NULL, -i], ARRAY['x', '"y"', NULL] FROM generate_series(1, 25) AS g(i);
INSERT INTO kinds (id) VALUES (0);
CREATE TABLE people (id SERIAL PRIMARY KEY, name TEXT NOT NULL, born DATE DEFAULT DATE '1970-01-01', town TEXT, height NUMERIC(3, 2), CONSTRAINT people_stand CHECK (height > 0), UNIQUE (name));
CREATE INDEX people_town ON people (town, height DESC);
INSERT INTO people (name, town, height) SELECT 'person ' || i, 'town ' || i % 4, 1.5 + i / 100.0 FROM generate_series(1, 40) AS g(i);
ALTER TABLE people ADD COLUMN extra INT DEFAULT 7;
ALTER TABLE people RENAME COLUMN born TO birthday;
CREATE TABLE pairs (a INT, b INT, v TEXT, PRIMARY KEY (a, b)) DISTRIBUTED BY (b);
INSERT INTO pairs SELECT i / 5, i % 5, 'pair ' || i FROM generate_series(1, 30) AS g(i);
CREATE TABLE towns (name TEXT PRIMARY KEY, size INT) DISTRIBUTED GLOBALLY;
INSERT INTO towns SELECT 'town ' || i, i * 1000 FROM generate_series(0, 3) AS g(i);
CREATE TABLE keyless (a INT, b TEXT);
INSERT INTO keyless VALUES (1, 'one'), (1, 'one'), (NULL, NULL);
CREATE TABLE counted (id INT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, x INT);
INSERT INTO counted (x) VALUES (5), (6), (7);
CREATE UNLOGGED TABLE passing (id INT PRIMARY KEY);
CREATE SEQUENCE tickets START 100 INCREMENT 10;
SELECT nextval('tickets');
CREATE VIEW tall AS SELECT p.name, p.height, t.size FROM people p JOIN towns t ON t.name = p.town WHERE p.height > 1.8;
CREATE VIEW tallest AS SELECT max(height) AS height FROM tall;
CREATE PROCEDURE note(INT, TEXT) AS $$ INSERT INTO keyless VALUES ($1, $2) $$;
CALL note(2, 'by a procedure');
CREATE ROLE staff;
CREATE USER clerk WITH PASSWORD 'Str0ngPass';
GRANT READ ON TABLE people TO staff;
GRANT staff TO clerk;
GRANT WRITE ON TABLE keyless TO clerk;
COMMENT ON TABLE people IS 'who lives where';
CREATE TABLE behind (id INT PRIMARY KEY);
ALTER SYSTEM SET copy_grace = 61;
