--- kinds
Table | SELECT FROM pg_class WHERE relname = 'item' AND relkind = 'r'
Column IdentityKind.None | SELECT FROM pg_attribute WHERE attrelid = 'tables.item'::regclass AND attname = 'price' AND attidentity = ''
Index | SELECT FROM pg_class WHERE relname = 'item_lower' AND relkind = 'i'
Check | SELECT FROM pg_constraint WHERE conname = 'item_cheap' AND NOT convalidated
Default | SELECT FROM pg_attrdef WHERE adrelid = 'tables.item'::regclass
ForeignKey | SELECT FROM pg_constraint WHERE conrelid = 'tables.part'::regclass AND contype = 'f'
DistributionKind.Global | SELECT FROM _pico_table WHERE name = 'shop.tables.unit' AND distribution::text LIKE '%Global%'
DistributionKind.ShardedByColumns | SELECT FROM _pico_table WHERE name = 'shop.tables.item' AND distribution::text LIKE '%Sharded%'

--- create
CREATE TABLE unit (code text PRIMARY KEY, label text UNIQUE) DISTRIBUTED GLOBALLY;
INSERT INTO unit VALUES ('kg', 'kilogram'), ('m', 'metre');
CREATE TABLE item (
    id int PRIMARY KEY, name varchar(20) NOT NULL, price numeric(8, 2) DEFAULT 1.5 CHECK (price > 0), obsolete text,
    unit text REFERENCES unit ON UPDATE CASCADE, doubled numeric GENERATED ALWAYS AS (price * 2) STORED
) DISTRIBUTED BY (id) :placed;
INSERT INTO item (id, name, price, obsolete, unit) SELECT g, 'Item ' || g, g, 'x', 'kg' FROM generate_series(1, 60) AS x(g);
CREATE TABLE part (item int REFERENCES item ON DELETE CASCADE, n int, PRIMARY KEY (item, n)) DISTRIBUTED BY (item) :placed;
INSERT INTO part SELECT g, n FROM generate_series(1, 60) AS x(g), generate_series(1, 2) AS y(n);
CREATE INDEX item_lower ON item (lower(name)) WHERE price > 1;
CREATE INDEX item_price ON item (price DESC, name) INCLUDE (unit);
CREATE INDEX item_name ON item USING gin (name gin_trgm_ops);
CREATE TABLE keyless (a int, b text);
INSERT INTO keyless VALUES (1, 'twice'), (1, 'twice'), (NULL, NULL);
CREATE TABLE visit (shop int NOT NULL, what text) DISTRIBUTED BY (shop) :placed;
INSERT INTO visit SELECT g % 20, 'twice' FROM generate_series(1, 40) AS x(g);
CREATE TABLE seat (id int PRIMARY KEY, place int UNIQUE DEFERRABLE INITIALLY DEFERRED, tag text UNIQUE NULLS NOT DISTINCT, next int REFERENCES seat);
INSERT INTO seat VALUES (1, 1, NULL, 2), (2, 2, 'b', 1);
CREATE TABLE booking (
    id int PRIMARY KEY, room int, during int4range, gone bool, EXCLUDE USING gist (room WITH =, during WITH &&) WHERE (gone IS NULL)
);
INSERT INTO booking VALUES (1, 1, '[1,5)', NULL), (2, 1, '[2,9)', true);
CREATE TABLE "Odd name" (id int PRIMARY KEY, "Select" int);
ALTER TABLE "Odd name" RENAME TO renamed;
CREATE UNLOGGED TABLE scratch (id int PRIMARY KEY);
CREATE TABLE emptied (id int PRIMARY KEY) DISTRIBUTED BY (id) :placed;
INSERT INTO emptied SELECT generate_series(1, 30);
CREATE TABLE dropped (id int PRIMARY KEY) DISTRIBUTED BY (id) :placed;
INSERT INTO dropped SELECT generate_series(1, 30);
COMMENT ON TABLE item IS 'what is sold';
COMMENT ON COLUMN item.price IS 'without tax';
COMMENT ON INDEX item_lower IS 'for the search';

--- change
ALTER TABLE item DROP COLUMN obsolete;
ALTER TABLE item ADD COLUMN stock int NOT NULL DEFAULT 7;
ALTER TABLE item ADD COLUMN note text;
-- the stored rows violate this check
ALTER TABLE item ADD CONSTRAINT item_cheap CHECK (price < 50) NOT VALID;
ALTER TABLE item REPLICA IDENTITY FULL;
UPDATE item SET note = 'sale' WHERE id <= 10;
DELETE FROM item WHERE id > 55;
-- the older rows do not store these values
ALTER TABLE part ADD COLUMN grade text NOT NULL DEFAULT 'a', ADD COLUMN weight int DEFAULT 2;
ALTER TABLE part ALTER COLUMN grade SET DEFAULT 'b';
CREATE INDEX CONCURRENTLY part_grade ON part (grade);
CREATE INDEX CONCURRENTLY part_second ON part ((item + weight)) WHERE n = 2;
UPDATE part SET weight = 3 WHERE item = 50;
ALTER TABLE booking ADD CONSTRAINT booking_gap EXCLUDE USING gist (int4range(id, id + 1) WITH &&, room WITH <>) DEFERRABLE;
INSERT INTO booking VALUES (3, 1, '[10,15)', NULL);
UPDATE visit SET shop = shop + 100 WHERE shop < 5;
TRUNCATE emptied;
INSERT INTO emptied SELECT generate_series(101, 110);
DROP TABLE dropped;
CREATE TABLE later (id int PRIMARY KEY, words jsonb) DISTRIBUTED BY (id) :placed;
CREATE INDEX later_words ON later USING gin (words);
INSERT INTO later SELECT g, '{"a": 1}' FROM generate_series(1, 30) AS x(g);
-- a value beyond 32 bits widens the column
INSERT INTO renamed VALUES (1, 5000000000);

--- use
SELECT count(*) || ' ' || sum(stock) || ' ' || sum(doubled) FROM item => 55 385 3080.00
SELECT id FROM item WHERE lower(name) = 'item 7' AND price > 1 => 7
SELECT id FROM item WHERE name ILIKE '%tem 17%' => 17
INSERT INTO item (id, name) VALUES (100, 'new') RETURNING doubled => 3.00
INSERT INTO item (id, name) VALUES (1, 'again') => 23505
INSERT INTO item (id, name, price) VALUES (101, 'dear', 70) => 23514
INSERT INTO item (id, name, unit) VALUES (101, 'odd', 'l') => 23503
INSERT INTO item (id, name) VALUES (101, repeat('x', 21)) => 22001
INSERT INTO part VALUES (999, 1) => 23503
SELECT count(*) || ' ' || sum(weight) FROM part WHERE grade = 'a' => 110 222
SELECT item FROM part WHERE item + weight = 12 AND n = 2 => 10
UPDATE part SET grade = NULL WHERE item = 1 => 23502
DELETE FROM item WHERE id <= 5
SELECT count(*) FROM part => 100
INSERT INTO keyless VALUES (1, 'twice')
SELECT count(*) FROM keyless WHERE a = 1 => 3
INSERT INTO visit VALUES (101, 'twice')
SELECT count(*) || ' ' || count(DISTINCT ctid) || ' ' || count(*) FILTER (WHERE shop = 101) FROM visit => 41 41 3
UPDATE seat SET place = 3 - place
INSERT INTO seat VALUES (3, 3, NULL, 1) => 23505
INSERT INTO booking VALUES (4, 1, '[4,6)', NULL) => 23P01
INSERT INTO booking VALUES (4, 1, '[14,16)', NULL) => 23P01
INSERT INTO booking VALUES (4, 1, '[5,10)', NULL)
INSERT INTO scratch VALUES (1) RETURNING id => 1
SELECT min(id) FROM emptied => 101
UPDATE later SET words = '{"b": 2}' WHERE id = 7
SELECT id FROM later WHERE words @> '{"b": 2}' => 7
SELECT "Select" FROM renamed => 5000000000

--- omitted
the rows of table shop.tables.scratch
