-- Cursors: where they go, and how long they live.
DECLARE c {{SCROLL|NO SCROLL}} CURSOR FOR SELECT * FROM generate_series(1::bigint, 4) i; MOVE {{0|2|ALL}} IN c; FETCH {{NEXT|PRIOR|FIRST|LAST|ABSOLUTE 0|ABSOLUTE 2|ABSOLUTE 3|ABSOLUTE -2|RELATIVE 0|RELATIVE -1|RELATIVE 2|0|3|ALL|BACKWARD 2|BACKWARD -1|BACKWARD ALL}} FROM c;
DECLARE c CURSOR FOR SELECT * FROM generate_series(1::bigint, 4) i;

BEGIN;
DECLARE a CURSOR FOR SELECT * FROM generate_series(1::bigint, 4) i;
SAVEPOINT p;
DECLARE b CURSOR WITH HOLD FOR SELECT * FROM generate_series(1::bigint, 4) i;
FETCH a;
ROLLBACK TO p;
SELECT name FROM pg_cursors;
FETCH a;
FETCH b;
ROLLBACK TO p;
FETCH a;
DECLARE h CURSOR WITH HOLD FOR SELECT * FROM generate_series(1::bigint, 4) i;
RELEASE p;
SAVEPOINT q;
ROLLBACK TO q;
COMMIT;
SELECT name FROM pg_cursors;
BEGIN;
DECLARE lost CURSOR WITH HOLD FOR SELECT * FROM generate_series(1::bigint, 4) i;
FETCH h;
ROLLBACK;
SELECT name FROM pg_cursors;
SELECT 1 / 0;
FETCH h;
CLOSE ALL;
SELECT name FROM pg_cursors;

CREATE TABLE cu_a (k bigint, j text, v bigint, PRIMARY KEY (j, k));
CREATE TABLE cu_b (v bigint);
INSERT INTO cu_a VALUES (1, 'x', 30), (2, 'x', 20), (1, 'y', 10);
INSERT INTO cu_b VALUES (10), (10), (20);

BEGIN;
DECLARE c CURSOR FOR SELECT k FROM cu_a ORDER BY v FOR UPDATE;
FETCH c;
UPDATE cu_a SET v = v * {{2|3}} WHERE CURRENT OF c RETURNING *;
FETCH c;
DELETE FROM cu_a WHERE CURRENT OF {{c|c}};
TABLE cu_a;
ROLLBACK;

BEGIN;
DECLARE c CURSOR FOR SELECT * FROM cu_a JOIN cu_b USING (v) WHERE v = 10 FOR UPDATE;
FETCH c;
DELETE FROM {{cu_a|cu_b}} WHERE CURRENT OF c RETURNING *;
TABLE cu_b;
ROLLBACK;

DECLARE c CURSOR FOR SELECT {{1 FROM cu_b|1 FROM cu_a|count(*) FROM cu_b|1 FROM cu_b x, cu_b y FOR UPDATE}}; MOVE {{0|1|ALL}} IN c; UPDATE cu_b SET v = v WHERE CURRENT OF c;
DECLARE h CURSOR WITH HOLD FOR TABLE cu_b;
MOVE h;
DELETE FROM cu_b WHERE CURRENT OF {{h|nothing_such}};
CLOSE h;
DROP TABLE cu_a, cu_b;

-- EXECUTE stands for its query in CREATE TABLE AS and in OPEN.
prepare cu_numbers (int) as select n, n::text as word from generate_series(1, $1) n;
create temp table cu_kept (number) as execute cu_numbers (2); select * from cu_kept order by 1; drop table cu_kept;
create temp table cu_kept as execute {{cu_numbers|cu_none}};
create function cu_second() returns text language plpgsql as $$ declare c refcursor; r record; begin open c for execute 'execute cu_numbers (3)'; fetch c into r; fetch c into r; return r.word; end $$;
select cu_second();
drop function cu_second;
deallocate cu_numbers;

-- A volatile column is computed when its row is fetched, and an error comes with its row.
create sequence cu_numbers;
begin;
declare cu_lazy cursor for select n, nextval('cu_numbers') from generate_series(1, 5) n;
select nextval('cu_numbers');
fetch 2 from cu_lazy;
select nextval('cu_numbers');
fetch all from cu_lazy;
declare cu_failing cursor for select 6 / (3 - n) from generate_series(1, 5) n;
fetch 2 from cu_failing;
fetch 1 from cu_failing;
rollback;
drop sequence cu_numbers;
