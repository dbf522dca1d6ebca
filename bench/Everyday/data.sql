CREATE EXTENSION IF NOT EXISTS pg_trgm;
CREATE TABLE users (id int PRIMARY KEY, email text NOT NULL UNIQUE, name text NOT NULL, country text NOT NULL, joined date NOT NULL);
INSERT INTO users SELECT g, 'User' || g || '@example.com', 'name ' || substr(md5(g::text), 1, 12), 'c' || g % 40, DATE '2020-01-01' + g % 2000
FROM generate_series(1, :rows / 10) g;
CREATE TABLE events (
    id bigint PRIMARY KEY, user_id int NOT NULL, kind text NOT NULL, at timestamp NOT NULL, amount numeric(12, 2) NOT NULL, note text,
    title text NOT NULL, tags text[] NOT NULL, attrs jsonb NOT NULL, doc tsvector NOT NULL);
INSERT INTO events
SELECT g, 1 + g * 7919 % (:rows / 10), 'kind' || g % 12, TIMESTAMP '2026-01-01' + (g * 104729 % 31536000) * INTERVAL '1 second',
    (g * 31 % 100000) / 100.0, CASE WHEN g % 100 = 0 THEN 'note ' || g END, title, ARRAY['tag' || g % 5003, 'tag' || g * 7 % 499],
    jsonb_build_object('order', g % 20011, 'state', 's' || g % 7, 'items', jsonb_build_array(g % 97, g % 89)), to_tsvector('simple', title)
FROM (SELECT g, 'word' || g % 9973 || ' topic' || g * 13 % 1009 || ' item' || g * 17 % 100003 AS title
    FROM generate_series(1::bigint, :rows) g) made;
CREATE INDEX events_user ON events (user_id);
CREATE INDEX events_at ON events (at, id);
CREATE INDEX events_tags ON events USING gin (tags);
CREATE INDEX events_attrs ON events USING gin (attrs);
CREATE INDEX events_doc ON events USING gin (doc);
CREATE INDEX users_name ON users USING gin (name gin_trgm_ops);
CREATE INDEX users_email ON users (lower(email));
CREATE TABLE bookings (id int PRIMARY KEY, room int NOT NULL, during tsrange NOT NULL);
INSERT INTO bookings SELECT g, g % 100, tsrange(begins, begins + INTERVAL '50 minutes')
FROM (SELECT g, TIMESTAMP '2026-01-01' + g / 100 * INTERVAL '1 hour' AS begins FROM generate_series(1, :rows / 10) g) made;
CREATE INDEX bookings_during ON bookings USING gist (during);
CREATE TABLE readings (id bigint NOT NULL, month int NOT NULL, value int NOT NULL, PRIMARY KEY (id, month)) PARTITION BY RANGE (month);
DO $$ BEGIN FOR m IN 0..9 LOOP
    EXECUTE format('CREATE TABLE readings_%s PARTITION OF readings FOR VALUES FROM (%s) TO (%s)', m, m, m + 1); END LOOP; END $$;
INSERT INTO readings SELECT g, g % 10, g % 1000 FROM generate_series(1, :rows) g;
CREATE TABLE plain (id bigint PRIMARY KEY, k int NOT NULL, v text NOT NULL);
INSERT INTO plain SELECT g, g % 1000, 'value ' || g FROM generate_series(1, :rows) g;
CREATE TABLE nodes (id int PRIMARY KEY, parent int);
INSERT INTO nodes SELECT g, nullif(g / 4, 0) FROM generate_series(1, :rows / 10) g;
CREATE INDEX nodes_parent ON nodes (parent);
DO $$ BEGIN FOR i IN 1..300 LOOP
    EXECUTE format('CREATE TABLE model_%s (id serial PRIMARY KEY, a text, b int, c timestamp, d numeric(10, 2), e boolean)', i); END LOOP; END $$;
CREATE FUNCTION arithmetic(n int) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE total bigint := 0; BEGIN FOR i IN 1..n LOOP total := total + i % 7 * 3; END LOOP; RETURN total; END $$;
CREATE FUNCTION lookups(n int) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE total bigint := 0; one int; BEGIN FOR i IN 1..n LOOP SELECT k INTO one FROM plain WHERE id = i; total := total + one; END LOOP;
RETURN total; END $$;
CREATE FUNCTION doubled(n int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS $$ BEGIN RETURN n * 2; END $$;
CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.v := upper(NEW.v); RETURN NEW; END $$;
