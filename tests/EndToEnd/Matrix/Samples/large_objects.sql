--- kinds
Table | SELECT FROM pg_largeobject_metadata WHERE oid = 4201

--- create
CREATE TABLE attachment (id int PRIMARY KEY, body oid) DISTRIBUTED BY (id) :placed;
INSERT INTO attachment SELECT g, lo_from_bytea(4200 + g, repeat('x', 3000 * g)::bytea) FROM generate_series(1, 6) AS x(g);

--- change
SELECT lo_put(4201, 9000, 'end');
GRANT SELECT ON LARGE OBJECT 4201 TO clerk;

--- use
SELECT sum(length(lo_get(body))) FROM attachment => 69003
SET ROLE clerk
SELECT encode(lo_get(4201, 9000, 9), 'escape') => end
SELECT lo_get(4202) => 42501
