-- Writes in WITH, and row locks in subqueries.
CREATE TABLE ww_job (id bigint PRIMARY KEY, state text);
CREATE TABLE ww_log (id bigint, note text);

WITH n AS (INSERT INTO ww_job SELECT i, 'new' FROM generate_series(1, 12) i RETURNING id) SELECT count(*), (SELECT count(*) FROM ww_job) FROM n;
TABLE ww_job;

UPDATE ww_job SET state = 'taken' WHERE id {{=|IN}} (SELECT id FROM ww_job WHERE state = 'new' ORDER BY id LIMIT 1 FOR {{UPDATE|SHARE}} SKIP LOCKED) RETURNING id;
TABLE ww_job;

WITH n AS (SELECT id FROM ww_job WHERE state = 'new' ORDER BY id DESC LIMIT 2 FOR UPDATE) UPDATE ww_job j SET state = 'late' FROM n WHERE n.id = j.id RETURNING j.*;
TABLE ww_job;

SELECT id, (SELECT state FROM ww_job b WHERE b.id = a.id + 1 FOR UPDATE) FROM (SELECT * FROM ww_job WHERE id > 3 FOR KEY SHARE NOWAIT) a;
TABLE ww_job;

WITH d AS (DELETE FROM ww_job WHERE id < 3 RETURNING *) INSERT INTO ww_log SELECT * FROM d RETURNING *;
TABLE ww_job;

WITH u AS (UPDATE ww_job SET state = 'inner' WHERE id = 5) UPDATE ww_job SET state = 'outer' WHERE id {{=|<=}} 5;
TABLE ww_job;

WITH u AS (UPDATE ww_job SET state = 'inner' WHERE id = 6 RETURNING id) DELETE FROM ww_job WHERE id IN (SELECT id FROM u);
TABLE ww_job;

WITH a AS (UPDATE ww_job SET state = 'a' WHERE id = 7), b AS (UPDATE ww_job SET state = 'b' WHERE id = 7) SELECT 1;
TABLE ww_job;

WITH i AS (INSERT INTO ww_job VALUES (20, 'new') RETURNING id) UPDATE ww_job SET state = 'unseen' WHERE id = (SELECT id FROM i);
TABLE ww_job;

WITH u AS (UPDATE ww_job SET state = 'again' WHERE id = 21 RETURNING id) INSERT INTO ww_job SELECT 21, '{{first|second}}' WHERE NOT EXISTS (TABLE u);
TABLE ww_job;

WITH d AS (DELETE FROM ww_job WHERE id = 8 RETURNING id) INSERT INTO ww_job SELECT id, 'anew' FROM d;
TABLE ww_job;

WITH d AS (DELETE FROM ww_job WHERE id = 9 RETURNING id), l AS (INSERT INTO ww_log SELECT id, 'gone' FROM d RETURNING note) SELECT * FROM d, l LIMIT 0;
TABLE ww_job;

WITH s AS (SELECT id FROM ww_log), u AS (WITH m AS MATERIALIZED (SELECT max(id) AS top FROM s) UPDATE ww_job SET state = 'top' FROM m WHERE id = top + 1 RETURNING id) TABLE u UNION ALL TABLE s;
TABLE ww_job;

WITH s AS (SELECT id + 30 AS id FROM ww_log), i AS (INSERT INTO ww_job SELECT id, 'copy' FROM s RETURNING state) SELECT * FROM i;
TABLE ww_job;

WITH u AS (UPDATE ww_job SET state = 'x' WHERE id = 3 RETURNING id) INSERT INTO ww_job SELECT id, 'y' FROM u ON CONFLICT (id) DO UPDATE SET state = 'z';
TABLE ww_job;

WITH d AS (DELETE FROM ww_job RETURNING id) SELECT 1 / (id - 4) FROM d;
TABLE ww_job;

WITH d AS (DELETE FROM ww_job) SELECT * FROM d;
TABLE ww_job;

SELECT * FROM (WITH d AS (DELETE FROM ww_job RETURNING id) SELECT * FROM d) s;
TABLE ww_job;

{{CREATE VIEW ww_v AS|DECLARE c CURSOR WITH HOLD FOR|INSERT INTO ww_log}} WITH d AS (DELETE FROM ww_job RETURNING id) SELECT * FROM d;
TABLE ww_job;

TABLE ww_log;
DROP TABLE ww_job, ww_log;
