--- kinds
Schema | SELECT FROM pg_extension WHERE extname = 'citext'

--- create
CREATE EXTENSION citext;
CREATE EXTENSION hstore;
CREATE TABLE subscriber (
    team int, mail citext, filter jsonb, tags hstore, path ltree, PRIMARY KEY (team, mail), UNIQUE (team, filter)
) DISTRIBUTED BY (team) :placed;
INSERT INTO subscriber SELECT g, 'Ann@example.org', '{"a": 1}', 'a=>1', 'Top.Science' FROM generate_series(1, 30) AS x(g);

--- change
CREATE EXTENSION ltree;
COMMENT ON EXTENSION citext IS 'for addresses';
UPDATE subscriber SET filter = '{"a": 2}', tags = tags || 'b=>2' WHERE team <= 10;

--- use
SELECT count(*) FROM subscriber WHERE mail = 'ANN@example.org' AND tags ? 'b' AND path <@ 'Top' => 10
INSERT INTO subscriber (team, mail) VALUES (1, 'ann@EXAMPLE.org') => 23505
INSERT INTO subscriber (team, mail, filter) VALUES (1, 'bob', '{"a": 2.0}') => 23505
SELECT string_agg(extname, ' ' ORDER BY extname) FROM pg_extension WHERE extname IN ('citext', 'ltree') => citext ltree
