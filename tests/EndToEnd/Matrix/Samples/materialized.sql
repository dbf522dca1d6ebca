--- kinds
Table | SELECT FROM pg_matviews WHERE matviewname = 'takings'

--- create
CREATE TABLE sale (id int PRIMARY KEY, shop int, price money, till macaddr, place point, receipt xml, note text, words tsvector)
    DISTRIBUTED BY (id) :placed;
CREATE TRIGGER words BEFORE INSERT ON sale FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.english', note);
INSERT INTO sale SELECT g, g % 3, 1.5, '08:00:2b:01:02:03', point(g, 1), '<a/>', 'apples' FROM generate_series(1, 30) AS x(g);
CREATE MATERIALIZED VIEW takings AS SELECT shop, sum(price) AS total FROM sale GROUP BY shop;
CREATE UNIQUE INDEX ON takings (shop);
CREATE MATERIALIZED VIEW sale_ids AS SELECT id FROM sale;
CREATE MATERIALIZED VIEW best_shop AS SELECT shop FROM takings ORDER BY total DESC, shop LIMIT 1 WITH NO DATA;
GRANT SELECT ON takings TO pg_monitor;

--- change
INSERT INTO sale (id, shop, price) VALUES (31, 1, 10);
REFRESH MATERIALIZED VIEW CONCURRENTLY takings;
REFRESH MATERIALIZED VIEW sale_ids;
INSERT INTO sale (id, shop, price) VALUES (32, 2, 20);

--- use
SELECT sum(total)::numeric FROM takings => 55.00
SELECT count(*) FROM sale_ids => 31
SELECT shop FROM best_shop => 55000
DELETE FROM takings => 42809
REFRESH MATERIALIZED VIEW CONCURRENTLY takings
REFRESH MATERIALIZED VIEW best_shop
SELECT shop FROM best_shop => 2
SELECT count(*) FROM sale WHERE till = '08002b010203' AND place <-> point(1, 1) < 5 AND receipt::text = '<a/>' => 5
INSERT INTO sale (id, note) VALUES (33, 'pears') RETURNING words::text => 'pear':1
SELECT has_table_privilege('pg_monitor', 'takings', 'select')::text => true
