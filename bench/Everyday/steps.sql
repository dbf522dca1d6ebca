-- text search, two words
SELECT count(*), sum(id) FROM events WHERE doc @@ to_tsquery('simple', 'word77 | item4711')
-- text search, prefix
SELECT count(*), sum(id) FROM events WHERE doc @@ to_tsquery('simple', 'item9999:*')
-- text search, ranked
SELECT id FROM events WHERE doc @@ to_tsquery('simple', 'topic17') ORDER BY ts_rank(doc, to_tsquery('simple', 'topic17')) DESC, id LIMIT 10
-- array &&
SELECT count(*), sum(id) FROM events WHERE tags && ARRAY['tag4000', 'tag4001']
-- array @>
SELECT count(*), sum(id) FROM events WHERE tags @> ARRAY['tag1000', 'tag14']
-- jsonb @>
SELECT count(*), sum(id) FROM events WHERE attrs @> '{"order": 1234}'
-- jsonb @>, common values
SELECT count(*), sum(id) FROM events WHERE attrs @> '{"state": "s3", "items": [96, 88]}'
-- LIKE '%x%' by trigrams
SELECT count(*), sum(id) FROM users WHERE name LIKE '%c4ca4%'
-- ILIKE by trigrams
SELECT count(*), sum(id) FROM users WHERE name ILIKE '%ECCBC%'
-- ranges that overlap
SELECT count(*), sum(id) FROM bookings WHERE during && tsrange('2026-01-03 10:00', '2026-01-03 12:00')
-- range that contains a moment
SELECT count(*), sum(id) FROM bookings WHERE during @> TIMESTAMP '2026-01-03 10:20'
-- row by key
SELECT id, title FROM events WHERE id = 4711
-- list of keys
SELECT count(*) FROM events WHERE id = ANY (ARRAY(SELECT g * 37::bigint FROM generate_series(1, 1000) g))
-- expression index
SELECT id FROM users WHERE lower(email) = 'user4711@example.com'
-- newest rows by an index
SELECT id FROM events ORDER BY at DESC, id DESC LIMIT 20
-- next page by its key
SELECT id FROM events WHERE (at, id) < ('2026-07-01', 0) ORDER BY at DESC, id DESC LIMIT 20
-- page by a large OFFSET
SELECT id FROM events ORDER BY id OFFSET :rows / 10 LIMIT 20
-- min and max
SELECT min(at), max(at) FROM events
-- OR of two indexes
SELECT count(*) FROM events WHERE user_id = 17 OR id = 99
-- count of all rows
SELECT count(*) FROM events
-- count of a month
SELECT count(*), sum(amount) FROM events WHERE at >= '2026-03-01' AND at < '2026-04-01'
-- LIKE without an index
SELECT count(*) FROM events WHERE title LIKE '%topic77 %'
-- regular expression
SELECT count(*) FROM users WHERE name ~ '[0-9]{3}a[a-f]'
-- jsonb ->> in a filter
SELECT count(*) FROM events WHERE attrs ->> 'state' = 's3'
-- jsonb ->> in a sum
SELECT sum((attrs ->> 'order')::int) FROM events
-- = ANY of an array column
SELECT count(*) FROM events WHERE 'tag77' = ANY (tags)
-- unnest and count
SELECT tag, count(*) FROM events, unnest(tags) tag GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5
-- groups by day
SELECT date_trunc('day', at), count(*), sum(amount) FROM events GROUP BY 1 ORDER BY 1 LIMIT 5
-- many groups
SELECT count(*), max(n) FROM (SELECT title, count(*) AS n FROM events GROUP BY title) titles
-- count(DISTINCT)
SELECT count(DISTINCT user_id) FROM events
-- count(DISTINCT) in groups
SELECT kind, count(DISTINCT user_id) FROM events GROUP BY 1 ORDER BY 1
-- ROLLUP
SELECT kind, user_id % 3, sum(amount) FROM events GROUP BY ROLLUP (1, 2) ORDER BY 1 NULLS LAST, 2 NULLS LAST
-- median
SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY amount) FROM events
-- ordered string_agg
SELECT sum(length(list)) FROM (SELECT string_agg(kind, ',' ORDER BY id) AS list FROM events GROUP BY user_id) lists
-- jsonb_agg of a join
SELECT length(jsonb_agg(jsonb_build_object('id', e.id, 'name', u.name))::text) FROM users u JOIN events e ON e.user_id = u.id WHERE u.id <= 500
-- rank() OVER (PARTITION BY)
SELECT count(*) FROM (SELECT rank() OVER (PARTITION BY user_id ORDER BY amount DESC) AS place FROM events) ranked WHERE place <= 3
-- running sum
SELECT max(total) FROM (SELECT sum(amount) OVER (ORDER BY id) AS total FROM events) running
-- lag()
SELECT sum(gap) FROM (SELECT id - lag(id) OVER (PARTITION BY kind ORDER BY id) AS gap FROM events) gaps
-- DISTINCT ON
SELECT sum(id) FROM (SELECT DISTINCT ON (user_id) id FROM events ORDER BY user_id, at DESC, id) newest
-- sort by a text
SELECT id FROM events ORDER BY title, id OFFSET :rows - 3
-- sort by an expression
SELECT id FROM events ORDER BY reverse(title), id OFFSET :rows - 3
-- join and groups
SELECT country, sum(amount) FROM events e JOIN users u ON u.id = e.user_id GROUP BY 1 ORDER BY 1 LIMIT 5
-- join of two large tables
SELECT count(*), sum(p.k) FROM events e JOIN plain p ON p.v = 'value ' || e.id
-- NOT EXISTS
SELECT count(*) FROM users u WHERE NOT EXISTS (SELECT FROM events e WHERE e.user_id = u.id AND e.note IS NOT NULL)
-- LATERAL with LIMIT
SELECT sum(e.id) FROM users u, LATERAL (SELECT id FROM events WHERE user_id = u.id ORDER BY at DESC, id LIMIT 2) e WHERE u.id <= 5000
-- UNION
SELECT count(*) FROM (SELECT user_id FROM events UNION SELECT k FROM plain) both_sides
-- recursive query
WITH RECURSIVE tree AS (SELECT id FROM nodes WHERE parent IS NULL UNION ALL SELECT n.id FROM nodes n JOIN tree t ON n.parent = t.id)
SELECT count(*) FROM tree
-- one partition
SELECT count(*), sum(value) FROM readings WHERE month = 3
-- arithmetic in PL/pgSQL
SELECT arithmetic(:rows)
-- queries in PL/pgSQL
SELECT lookups(:rows / 20)
-- a function for each row
SELECT sum(doubled(k)) FROM plain WHERE id <= :rows / 4
-- information_schema.columns
SELECT column_name, data_type FROM information_schema.columns WHERE table_name = 'model_150' ORDER BY ordinal_position
-- information_schema.tables
SELECT count(*) FROM information_schema.tables WHERE table_name LIKE 'model\_%'
-- pg_attribute of one table
SELECT attname FROM pg_attribute WHERE attrelid = 'model_150'::regclass AND attnum > 0 ORDER BY attnum
-- COPY out
COPY (SELECT id, at, amount, title, tags, attrs FROM events WHERE id <= :rows / 4 ORDER BY id) TO STDOUT
-- COPY in, with jsonb and arrays
COPY work FROM STDIN
--- input
COPY (SELECT id, at, amount, title, tags, attrs FROM events WHERE id <= :rows / 4) TO STDOUT
--- before
CREATE TABLE work (id bigint PRIMARY KEY, at timestamp, amount numeric(12, 2), title text, tags text[], attrs jsonb)
--- after
SELECT count(*) FROM work; DROP TABLE work
-- INSERT ... SELECT
INSERT INTO work SELECT * FROM plain WHERE id <= :rows / 4
--- before
CREATE TABLE work (LIKE plain INCLUDING ALL)
--- after
SELECT count(*) FROM work; DROP TABLE work
-- INSERT with a trigger
INSERT INTO work SELECT * FROM plain WHERE id <= :rows / 10
--- before
CREATE TABLE work (LIKE plain INCLUDING ALL); CREATE TRIGGER stamp BEFORE INSERT ON work FOR EACH ROW EXECUTE FUNCTION stamp()
--- after
SELECT max(v) FROM work; DROP TABLE work
-- INSERT with GIN indexes
INSERT INTO work SELECT id, tags, doc FROM events WHERE id <= :rows / 10
--- before
CREATE TABLE work (id bigint PRIMARY KEY, tags text[], doc tsvector); CREATE INDEX ON work USING gin (tags); CREATE INDEX ON work USING gin (doc)
--- after
SELECT count(*) FROM work WHERE tags && '{tag7}'; DROP TABLE work
-- upsert
INSERT INTO work SELECT * FROM plain WHERE id <= :rows / 10 ON CONFLICT (id) DO UPDATE SET k = work.k + 1
--- before
CREATE TABLE work (LIKE plain INCLUDING ALL); INSERT INTO work SELECT * FROM plain WHERE id <= :rows / 20
--- after
SELECT sum(k) FROM work; DROP TABLE work
-- UPDATE of a quarter
UPDATE plain SET k = 999 - k WHERE id % 4 = 0
--- after
SELECT sum(k) FROM plain
-- UPDATE with a join
UPDATE plain p SET k = 999 - k FROM users u WHERE u.id = p.id AND u.country < 'c3'
--- after
SELECT sum(k) FROM plain
-- DELETE of half the rows
DELETE FROM work WHERE id % 2 = 0
--- before
CREATE TABLE work (LIKE plain INCLUDING ALL); INSERT INTO work SELECT * FROM plain
--- after
SELECT count(*) FROM work; DROP TABLE work
-- cascading DELETE
DELETE FROM parents WHERE id % 2 = 0
--- before
CREATE TABLE parents (id int PRIMARY KEY); INSERT INTO parents SELECT generate_series(0, 999);
CREATE TABLE work (id bigint PRIMARY KEY, k int REFERENCES parents ON DELETE CASCADE); CREATE INDEX ON work (k);
INSERT INTO work SELECT id, k FROM plain WHERE id <= :rows / 5
--- after
SELECT count(*) FROM work; DROP TABLE work; DROP TABLE parents
-- CREATE TABLE AS
CREATE TABLE work AS SELECT id, k, v FROM plain WHERE id <= :rows / 4
--- after
SELECT count(*) FROM work; DROP TABLE work
-- CREATE and DROP of a table
CREATE TABLE work (id serial PRIMARY KEY, name text UNIQUE); DROP TABLE work
-- CREATE INDEX
CREATE INDEX work ON plain (v)
--- after
DROP INDEX work
-- CREATE INDEX, partial
CREATE INDEX work ON events (at) WHERE note IS NOT NULL
--- after
DROP INDEX work
-- CREATE INDEX, GIN
CREATE INDEX work ON users USING gin (email gin_trgm_ops)
--- after
DROP INDEX work
-- ADD COLUMN
ALTER TABLE plain ADD COLUMN extra int
--- after
ALTER TABLE plain DROP COLUMN extra
-- ADD COLUMN with a constant default
ALTER TABLE work ADD COLUMN extra int NOT NULL DEFAULT 7
--- before
CREATE TABLE work (LIKE plain INCLUDING ALL); INSERT INTO work SELECT * FROM plain WHERE id <= :rows / 4
--- after
SELECT sum(extra) FROM work; DROP TABLE work
-- ADD CHECK
ALTER TABLE plain ADD CONSTRAINT positive CHECK (k >= 0)
--- after
ALTER TABLE plain DROP CONSTRAINT positive
-- ADD FOREIGN KEY
ALTER TABLE events ADD CONSTRAINT of_user FOREIGN KEY (user_id) REFERENCES users
--- after
ALTER TABLE events DROP CONSTRAINT of_user
-- RENAME COLUMN
ALTER TABLE plain RENAME v TO w
--- after
ALTER TABLE plain RENAME w TO v
-- DETACH PARTITION
ALTER TABLE readings DETACH PARTITION readings_9
--- after
SELECT count(*) FROM readings_9; ALTER TABLE readings ATTACH PARTITION readings_9 FOR VALUES FROM (9) TO (10)
-- ATTACH PARTITION
ALTER TABLE readings ATTACH PARTITION readings_9 FOR VALUES FROM (9) TO (10)
--- before
ALTER TABLE readings DETACH PARTITION readings_9
--- after
SELECT count(*) FROM readings
-- DROP of a partition
DROP TABLE readings_10
--- before
CREATE TABLE readings_10 PARTITION OF readings FOR VALUES FROM (10) TO (11);
INSERT INTO readings SELECT g, 10, 0 FROM generate_series(1, :rows / 10) g
