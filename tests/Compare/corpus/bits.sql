-- Bit strings.
SELECT {{B'101'|X'1fA'|B''|B'2'|X'g'|bit '101'|'101'::bit|'x5'::bit varying(3)|B'101'::bit(5)|44::bit(4)|(-2)::bit(70)|X'ffffffff'::int|X'1ffffffff'::int|X'8000000000000000'::bigint|ARRAY[5, NULL]::int[]::bit(3)[]|ARRAY[5]::bit(3)[]}} AS r;
SELECT g::bit(2), count(*) FROM generate_series(1, 9) g GROUP BY g::bit(2);
SELECT ('x' || substr(md5('key'), 1, 16))::bit(64)::bigint;
CREATE TABLE bit_flags (v varbit PRIMARY KEY);
INSERT INTO bit_flags VALUES (''), ('0'), ('01'), ('00'), ('1'), ('1111111'), ('11111110'), ('0000000'), ('000000001'), ('101100111000111');
INSERT INTO bit_flags VALUES ('0');
SELECT v, v::text, ARRAY[v], to_json(v)::text, varbit_send(v) FROM bit_flags ORDER BY v {{ASC|DESC}};
SELECT v FROM bit_flags WHERE v {{=|<|>=}} '01' ORDER BY v;
SELECT a.v, count(DISTINCT b.v) FROM bit_flags a JOIN bit_flags b ON a.v::text::varbit > b.v::text::varbit GROUP BY a.v;
SELECT v, {{~v|v << 2|v >> 3|v << -1|v & ~v|v # (v >> 1)|v || B'10'|length(v)|octet_length(v)|position(B'01' IN v)|substring(v FROM 0 FOR 3)|overlay(v PLACING B'11' FROM 2)}} AS r FROM bit_flags;
SELECT B'10' | B'{{01|011}}', bit_count(B'1101');
SELECT get_bit(B'100', {{0|3}}), set_bit(B'100', 2, {{1|2}});
SELECT bit_{{and|or|xor}}(v::bit(3)) FROM bit_flags;
CREATE TABLE bit_sized (a bit, b bit(3) DEFAULT B'101', c bit varying(3));
INSERT INTO bit_sized ({{a|b|c}}) VALUES ({{B'1'|'101'|X'f'}}) RETURNING *;
COPY bit_sized (b) FROM STDIN;
11
\.
SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'bit_sized'::regclass AND attname IN ('a', 'b', 'c');
SELECT data_type::text, character_maximum_length::int FROM information_schema.columns WHERE table_name = 'bit_sized';
DROP TABLE bit_flags, bit_sized;
