-- MERGE.
CREATE TABLE mg_stock (id bigint PRIMARY KEY DEFAULT 99, n bigint DEFAULT 7 CHECK (n < 1000), tag text UNIQUE);
CREATE TABLE mg_in (id bigint, d bigint);
CREATE VIEW mg_v AS SELECT * FROM mg_in;
INSERT INTO mg_in VALUES (1, 5), (2, -20), (4, 40), (5, NULL);

DELETE FROM mg_stock; INSERT INTO mg_stock VALUES (1, 10, 'a'), (2, 20, 'b'), (3, 30, NULL); -- one message
MERGE INTO mg_stock t USING mg_in s ON t.id = s.id
WHEN MATCHED {{THEN DELETE|THEN DO NOTHING|THEN UPDATE SET n = n + d, id = -t.id|AND n + d = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET (n, tag) = (DEFAULT, t::text)|AND EXISTS (SELECT FROM mg_in WHERE d = -n) THEN UPDATE SET n = (SELECT sum(n) FROM mg_stock)|THEN UPDATE SET n = 1000|THEN UPDATE SET tag = 'same'}}
WHEN NOT MATCHED {{THEN DO NOTHING|THEN INSERT VALUES (id, d)|AND d > 0 THEN INSERT DEFAULT VALUES WHEN NOT MATCHED THEN INSERT (n, id) VALUES (DEFAULT, s.id)}}; -- one message
TABLE mg_stock;

DELETE FROM mg_stock; INSERT INTO mg_stock VALUES (1, 10, 'a'), (2, 20, 'b'), (3, 30, NULL); -- one message
WITH w AS (TABLE mg_in) MERGE INTO mg_stock t
USING {{w s|mg_v s|mg_stock s|generate_series(3, 4) s (id)|(SELECT 3 AS id) s|(SELECT 8 AS id) s|(VALUES (1), (1)) s (id)|(VALUES (8), (8)) s (id)|mg_in s LEFT JOIN mg_stock o ON o.id = s.id}}
ON {{t.id = s.id|t.id = s.id AND t.n > 10|false}} WHEN MATCHED THEN UPDATE SET n = 0 WHEN NOT MATCHED THEN INSERT VALUES (s.id + 10);

MERGE INTO mg_stock t USING mg_in s ON t.id = s.id WHEN {{MATCHED THEN INSERT DEFAULT VALUES|NOT MATCHED THEN DELETE|MATCHED THEN DELETE WHEN MATCHED THEN DELETE|NOT MATCHED THEN INSERT VALUES (t.id)|NOT MATCHED THEN INSERT VALUES (1), (2)|MATCHED AND count(*) > 0 THEN DELETE|MATCHED AND id > 0 THEN DELETE|MATCHED AND n THEN DELETE}};
MERGE INTO {{mg_v|mg_in|mg_none}} USING mg_in ON true WHEN MATCHED THEN DELETE;
WITH w AS (MERGE INTO mg_stock t USING mg_in s ON t.id = s.id WHEN MATCHED THEN DELETE) SELECT 1;
SET TRANSACTION READ ONLY; MERGE INTO mg_stock t USING mg_in s ON t.id = s.id WHEN MATCHED THEN DELETE;

PREPARE mg (bigint) AS MERGE INTO mg_stock t USING mg_in s ON t.id = s.id WHEN MATCHED THEN UPDATE SET n = $1;
EXECUTE mg (4);
WITH s AS (DELETE FROM mg_in RETURNING *) MERGE INTO mg_stock t USING s ON t.id = s.id WHEN MATCHED THEN UPDATE SET n = n + d;
TABLE {{mg_in|mg_stock}};
DROP VIEW mg_v;
DROP TABLE mg_in, mg_stock;

-- the order of statement triggers
create table m_fired (id int primary key, v int);
create table m_order (n serial, what text);
create function m_note() returns trigger language plpgsql as $$ begin insert into m_order (what) values (tg_when || ' ' || tg_op); return null; end $$;
create trigger m_before before insert or update or delete on m_fired for each statement execute function m_note();
create trigger m_after after insert or update or delete on m_fired for each statement execute function m_note();
merge into m_fired using (values (1)) s (x) on id = x {{when matched and v = 0 then delete when matched then update set v = 1 when not matched then insert values (x, 0)|when not matched then insert values (x, 0) when matched and v = 1 then update set v = 0 when matched then delete}};
select what from m_order order by n;
drop table m_fired, m_order;
drop function m_note;
