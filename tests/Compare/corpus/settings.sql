-- SET, SET LOCAL and set_config against commits, rollbacks, errors and savepoints.
SELECT current_setting('lock_timeout', true);
BEGIN;
SET LOCAL lock_timeout = '1s';
SELECT current_setting('lock_timeout', true);
COMMIT;
SELECT current_setting('lock_timeout', true);
SET LOCAL lock_timeout = '1s';
SELECT current_setting('lock_timeout', true);
SELECT set_config('lock_timeout', '1s', true);
SELECT current_setting('lock_timeout', true);

SET lock_timeout = '1s';
SELECT no_such_function();
SELECT current_setting('lock_timeout', true);
SELEC 1;
SELECT current_setting('lock_timeout', true);
SET lock_timeout = '2min';
BEGIN;
ROLLBACK;
SELECT current_setting('lock_timeout', true);
SET lock_timeout = '300'; SELECT 1 / 0;
SELECT current_setting('lock_timeout', true);

BEGIN;
SET lock_timeout = '1s';
SET LOCAL lock_timeout = '300';
SELECT current_setting('lock_timeout', true);
COMMIT;
SELECT current_setting('lock_timeout', true);
BEGIN;
SET LOCAL lock_timeout = '300';
SET LOCK_TIMEOUT = '2min';
COMMIT;
SELECT current_setting('lock_timeout', true);

BEGIN;
SET lock_timeout = '1s';
SAVEPOINT p;
SET lock_timeout = '300';
SELECT 1 / 0;
SELECT current_setting('lock_timeout', true);
ROLLBACK TO p;
SELECT current_setting('lock_timeout', true);
SET LOCAL lock_timeout = '2min';
RELEASE p;
SELECT current_setting('lock_timeout', true);
COMMIT;
SELECT current_setting('lock_timeout', true);

BEGIN;
RESET lock_timeout;
SELECT current_setting('lock_timeout', true);
SELECT 1 / 0;
COMMIT;
SELECT current_setting('lock_timeout', true);
SELECT set_config('lock_timeout', NULL, false);
SET lock_timeout = '300';
RESET ALL;
SELECT current_setting('lock_timeout', true);

SELECT current_setting('app.tenant', true);
BEGIN;
SET LOCAL app.tenant = 'one';
SELECT current_setting('app.tenant', true);
COMMIT;
SELECT current_setting('app.tenant', true);
SET LOCAL app.tenant = 'one';
SELECT current_setting('app.tenant', true);
SELECT set_config('app.tenant', 'one', true);
SELECT current_setting('app.tenant', true);

SET app.tenant = 'one';
SELECT no_such_function();
SELECT current_setting('app.tenant', true);
SELEC 1;
SELECT current_setting('app.tenant', true);
SET app.tenant = 'two';
BEGIN;
ROLLBACK;
SELECT current_setting('app.tenant', true);
SET app.tenant = 'three'; SELECT 1 / 0;
SELECT current_setting('app.tenant', true);

BEGIN;
SET app.tenant = 'one';
SET LOCAL app.tenant = 'three';
SELECT current_setting('app.tenant', true);
COMMIT;
SELECT current_setting('app.tenant', true);
BEGIN;
SET LOCAL app.tenant = 'three';
SET APP.TENANT = 'two';
COMMIT;
SELECT current_setting('app.tenant', true);

BEGIN;
SET app.tenant = 'one';
SAVEPOINT p;
SET app.tenant = 'three';
SELECT 1 / 0;
SELECT current_setting('app.tenant', true);
ROLLBACK TO p;
SELECT current_setting('app.tenant', true);
SET LOCAL app.tenant = 'two';
RELEASE p;
SELECT current_setting('app.tenant', true);
COMMIT;
SELECT current_setting('app.tenant', true);

BEGIN;
RESET app.tenant;
SELECT current_setting('app.tenant', true);
SELECT 1 / 0;
COMMIT;
SELECT current_setting('app.tenant', true);
SELECT set_config('app.tenant', NULL, false);
SET app.tenant = 'three';
RESET ALL;
SELECT current_setting('app.tenant', true);

SELECT current_setting('timezone', true);
BEGIN;
SET LOCAL timezone = 'Asia/Tokyo';
SELECT current_setting('timezone', true);
COMMIT;
SELECT current_setting('timezone', true);
SET LOCAL timezone = 'Asia/Tokyo';
SELECT current_setting('timezone', true);
SELECT set_config('timezone', 'Asia/Tokyo', true);
SELECT current_setting('timezone', true);

SET timezone = 'Asia/Tokyo';
SELECT no_such_function();
SELECT current_setting('timezone', true);
SELEC 1;
SELECT current_setting('timezone', true);
SET timezone = 'Europe/Paris';
BEGIN;
ROLLBACK;
SELECT current_setting('timezone', true);
SET timezone = 'America/Lima'; SELECT 1 / 0;
SELECT current_setting('timezone', true);

BEGIN;
SET timezone = 'Asia/Tokyo';
SET LOCAL timezone = 'America/Lima';
SELECT current_setting('timezone', true);
COMMIT;
SELECT current_setting('timezone', true);
BEGIN;
SET LOCAL timezone = 'America/Lima';
SET TIMEZONE = 'Europe/Paris';
COMMIT;
SELECT current_setting('timezone', true);

BEGIN;
SET timezone = 'Asia/Tokyo';
SAVEPOINT p;
SET timezone = 'America/Lima';
SELECT 1 / 0;
SELECT current_setting('timezone', true);
ROLLBACK TO p;
SELECT current_setting('timezone', true);
SET LOCAL timezone = 'Europe/Paris';
RELEASE p;
SELECT current_setting('timezone', true);
COMMIT;
SELECT current_setting('timezone', true);

BEGIN;
RESET timezone;
SELECT current_setting('timezone', true);
SELECT 1 / 0;
COMMIT;
SELECT current_setting('timezone', true);
SELECT set_config('timezone', NULL, false);
SET timezone = 'America/Lima';
RESET ALL;
SELECT current_setting('timezone', true);

SELECT set_config('{{lock_timeout|vacuum_cost_delay|work_mem}}', '{{0|64|1500us|0.5|70 ms|1h|1.5MB|2GB|-1|ten|5 S}}', true);
SET lock_timeout = '3s';
SELECT setting, unit, source, reset_val FROM pg_settings WHERE name = 'lock_timeout';
-- differs: listed-settings
SELECT name FROM pg_settings WHERE name IN ('seed', 'role', 'is_superuser');
{{SHOW|RESET}} no_such_setting;
SHOW app.never_set;
SET server_version = '1';
RESET ALL;

SET {{jit_optimize_above_cost = -1|effective_cache_size = '1GB'|temp_buffers = '16MB'|tcp_keepalives_idle = 60|default_statistics_target = 0|client_connection_check_interval = 0}};
SHOW {{jit_optimize_above_cost|effective_cache_size|temp_buffers|autovacuum_naptime}};
RESET ALL;

-- What job queues read to judge their tables.
select current_setting('{{block_size|autovacuum_vacuum_threshold|autovacuum_vacuum_scale_factor|autovacuum_analyze_threshold|track_commit_timestamp}}');
set block_size = 4096;
