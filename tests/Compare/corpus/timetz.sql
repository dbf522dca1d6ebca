-- Time with time zone.
SET TimeZone = 'Asia/Kolkata';
SELECT timetz '{{10:20|10:20:30.5-03|102030+0545|10:20 pm PDT|24:00Z|24:01|10:20+16|10:20 Europe/Paris|2024-07-01 10:20 Europe/Paris|allballs}}';
CREATE TABLE tz_times (v timetz PRIMARY KEY);
INSERT INTO tz_times VALUES ('00:30+05'), ('11:00+00'), ('12:00+01'), ('10:00-01'), ('23:59:59.75-08');
INSERT INTO tz_times VALUES ('11:00+00');
SELECT v, v::text, ARRAY[v], to_json(v)::text, timetz_send(v) FROM tz_times ORDER BY v {{ASC|DESC}};
SELECT v FROM tz_times WHERE v {{=|<|>=}} '12:00+01' ORDER BY v;
SELECT a.v, count(DISTINCT b.v) FROM tz_times a JOIN tz_times b ON a.v::text::timetz > b.v::text::timetz GROUP BY a.v;
SELECT v, {{v + interval '1 day 13:00'|v - interval '1 hour'|date '2024-02-29' + v|v::time|v::timetz(1)|v AT TIME ZONE 'JST'|v AT TIME ZONE interval '-2:30'|v > time '16:30'}} AS r FROM tz_times;
SELECT v, extract({{hour|second|epoch|timezone|timezone_hour|timezone_minute|day}} FROM v) FROM tz_times;
SELECT min(v), max(v), timestamptz '2024-01-01 20:00+00'::timetz FROM tz_times;
ALTER TABLE tz_times ADD w time(1) with time zone;
UPDATE tz_times SET w = v RETURNING *;
SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'tz_times'::regclass AND attname IN ('v', 'w');
DROP TABLE tz_times;
