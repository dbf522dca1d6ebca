--- kinds
Operator | SELECT FROM pg_operator WHERE oprname = '~~~'
Cast | SELECT FROM pg_cast WHERE castsource = 'notations.size'::regtype
Range | SELECT FROM pg_type WHERE typname = 'span' AND typtype = 'r'

--- create
CREATE TYPE size AS ENUM ('small', 'large');
CREATE TYPE span AS RANGE (SUBTYPE = float8);
CREATE FUNCTION near(a int, b int) RETURNS boolean LANGUAGE sql IMMUTABLE AS 'SELECT abs(a - b) <= 1';
CREATE FUNCTION weight(size) RETURNS int LANGUAGE sql IMMUTABLE AS $$SELECT CASE $1 WHEN 'small' THEN 1 ELSE 3 END$$;
CREATE OPERATOR ~~~ (LEFTARG = int, RIGHTARG = int, FUNCTION = near, COMMUTATOR = ~~~);
CREATE CAST (size AS int) WITH FUNCTION weight(size) AS ASSIGNMENT;
CREATE TABLE parcel (
    id int PRIMARY KEY, shelf int CHECK (shelf ~~~ id), size size, label text COLLATE "ru-x-icu", kept span DEFAULT span(0, 1),
    visits span_multirange, outline box) DISTRIBUTED BY (id) :placed;
CREATE INDEX parcel_label ON parcel (label);
INSERT INTO parcel SELECT g, g, 'large', (ARRAY['ёж', 'Жук', 'еда'])[g % 3 + 1], span(g, g + 0.5), '{[1,2)}', '(0,0),(1,2)'
    FROM generate_series(1, 30) AS x(g);
CREATE VIEW weights AS SELECT sum(size::int) AS total FROM parcel WHERE shelf ~~~ 5;
COMMENT ON OPERATOR ~~~ (int, int) IS 'differ by at most one';

--- change
UPDATE parcel SET size = 'small', label = 'Ель' WHERE id = 5;

--- use
SELECT total FROM weights => 7
SELECT string_agg(label, ' ') FROM (SELECT DISTINCT label FROM parcel ORDER BY label) AS labels => еда ёж Ель Жук
SELECT count(*) FROM parcel WHERE label < 'ж' => 20
SELECT min(label) || ' ' || max(label) FROM parcel => еда Жук
SELECT id FROM parcel WHERE kept @> 7.25::float8 AND visits && span(1, 3) AND area(outline) = 2 => 7
INSERT INTO parcel (id, shelf) VALUES (40, 1) => 23514
INSERT INTO parcel (id, shelf) VALUES (2 - 2, 'small'::size) RETURNING shelf || ' ' || kept => 1 [0,1)
