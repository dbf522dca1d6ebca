-- What whole applications and monitoring tools ask.

-- Redmine: can a column be compared without case?
select exists(select * from pg_proc where proname = 'lower' and proargtypes = array['{{text|character varying|integer}}'::regtype]::oidvector);
select exists(select * from pg_proc join pg_cast on array[casttarget]::oidvector = proargtypes where proname = 'lower' and castsource = '{{character varying|date}}'::regtype);
select castsource::regtype, casttarget::regtype, castcontext from pg_cast where castsource in (23, 1043, 1082) and casttarget in (20, 21, 25, 1114, 1700) order by castsource, casttarget;
select array[23, 25]::{{oidvector|int2vector}};
select '{23}'::oid[]::oidvector;

-- Unleash: equal rows are told apart by ctid
create table app_grant (role int, permission text, made int);
insert into app_grant values (1, 'read', 1), (1, 'read', 1), (1, 'read', 2), (2, 'read', 1), (2, 'write', 1), (2, 'write', 1);
select count(distinct ctid), pg_typeof(min(made)) from app_grant;
delete from app_grant where ctid in (select ctid from (select ctid, row_number() over (partition by role, permission order by made) as n from app_grant) t where n > 1);
select * from app_grant order by 1, 2;
insert into app_grant select * from app_grant;
delete from app_grant a using app_grant b where a.ctid > b.ctid and a = b;
update app_grant set made = 0 where ctid = (select ctid from app_grant where permission = 'write');
delete from app_grant where ctid = any(array(select ctid from app_grant where role = 1 limit 1));
select * from app_grant order by 1, 2;
select count(*) from app_grant a join app_grant b on a.ctid = b.ctid;
select a.permission, b.ctid is null from app_grant a left join app_grant b on a.made < b.made order by 1;
drop table app_grant;

create table app_item (id int primary key, name text);
insert into app_item values (1, 'a'), (2, 'b');
select ctid, name from app_item order by ctid;
prepare app_rename as update app_item set name = $2 where ctid = $1 returning id;
execute app_rename({{'(0,2)'|'(7,7)'|'(4294967295,65535)'|null}}, 'c');
do $$ begin execute 'explain analyze execute app_rename(''(0,1)'', ''d'')'; end $$;
select * from app_item order by id;
deallocate app_rename;
do $$ declare plan json; begin execute 'explain (analyze, format json) select * from app_item i' into plan; -- one value
  insert into app_item values (3, concat_ws(' ', plan #>> '{0,Plan,Node Type}', plan #>> '{0,Plan,Relation Name}', plan #>> '{0,Plan,Alias}', plan #>> '{0,Plan,Actual Rows}', json_typeof(plan #> '{0,Execution Time}'))); end $$;
select name from app_item where id = 3;
select ctid from (select * from app_item) t;
drop table app_item;

-- pg_dump wants no gap in the numbers of columns
create table app_memo (id int primary key, gone text not null default 'x', kept int);
alter table app_memo drop column gone;
select attnum, attname, atttypid, attisdropped, attnotnull, atthasdef from pg_attribute where attrelid = 'app_memo'::regclass and attnum > 0 order by attnum;
drop table app_memo;

create table app_tag (name text primary key);
insert into app_tag select 'tag' || i from generate_series(1, 50) i;
select count(distinct ctid) from app_tag where ctid between '(0,0)' and '(4294967295,0)';
delete from app_tag where ctid in (select ctid from app_tag order by name limit 2 for update skip locked) returning name;
delete from app_tag where ctid = any(array(select ctid from app_tag where name like 'tag2_')) returning name;
update app_tag set name = 'found' where ctid = (select ctid::text from app_tag where name = 'tag7')::tid returning name;
select count(*) from app_tag a join app_tag b on a.ctid = b.ctid;
create table app_pair (a int, b uuid, c bigint, primary key (a, b));
insert into app_pair select i % 3, md5(i::text)::uuid, i from generate_series(1, 30) i;
delete from app_pair where ctid in (select ctid from app_pair order by c limit 3) returning c;
select count(*) from app_pair a join app_pair b on a.ctid = b.ctid;
create table app_flake (id bigint primary key);
insert into app_flake values (1), (9007199254740993), (-9007199254740993);
select count(distinct ctid) from app_flake where ctid between '(0,0)' and '(4294967295,0)';
delete from app_flake where ctid = (select ctid from app_flake where id > 1) returning id;
create table app_log (k int, v text) partition by list (k);
create table app_log1 partition of app_log (primary key (v)) for values in (1);
create table app_log2 partition of app_log for values in (2);
insert into app_log values (1, 'a'), (1, 'b'), (2, 'a'), (2, 'a') returning ctid is not null;
select count(distinct (tableoid, ctid)) from app_log;
delete from app_log where (tableoid, ctid) in (select tableoid, ctid from app_log where v = 'b') returning *, ctid is not null;

-- River tells an inserted row from an updated one by xmax
insert into app_tag values ('found'), ('new') on conflict (name) do update set name = excluded.name returning name, xmax = 0;
insert into app_tag values ('newer') returning xmax::text;
select count(c.xmin) from pg_class c where relname = 'app_tag';
select xmin from pg_tables;
drop table app_tag, app_pair, app_flake, app_log;

-- pg-boss
select sha224('queue'), sha224('');

-- PostgREST
create domain app_code as varchar(5);
create table app_goods (name varchar(12), price numeric(8, 2), code app_code, n int, r real, at timestamp(3), span interval day, bits bit(3));
select a.attname, information_schema._pg_{{char_max_length|char_octet_length|numeric_precision|numeric_precision_radix|numeric_scale|datetime_precision}}(
    information_schema._pg_truetypid(a.*, t.*), information_schema._pg_truetypmod(a.*, t.*))
  from pg_attribute a join pg_type t on t.oid = a.atttypid where a.attrelid = 'app_goods'::regclass and a.attnum > 0 order by a.attnum;
drop table app_goods;
drop domain app_code;

select pg_column_size({{1::int4|1::int8|true|'héron'::text || ''|'\x0102'::bytea || ''|null::text}});

select '{{(0,0)|(1,2)|(-1,0)|(4294967295,65535)|(4294967296,1)|(1,65536)|(1)|1,2|}}'::tid;
select '(1,9)'::tid {{<|=|>}} '(2,1)';

-- the Prometheus exporter
select '{{0/0|16/b374D848|FFFFFFFF/FFFFFFFF|100000000/0|0/|/0|0|G/0|-1/0| 1/0}}'::pg_lsn;
select '1/0'::pg_lsn {{-|<|=}} '0/FF'::pg_lsn, pg_wal_lsn_diff('0/1', pg_lsn('1/0'));
select '0/10'::pg_lsn {{+|-}} {{16|17|1.5|18446744073709551615|'NaN'::numeric}};
select 1 + '0/F'::pg_lsn;
select pg_current_wal_lsn() > '0/0', pg_last_wal_replay_lsn(), pg_last_wal_receive_lsn();
select * from {{pg_stat_bgwriter|pg_stat_archiver|pg_stat_database_conflicts}} where false;
select count(*) from pg_stat_bgwriter b where b is not null;
select count(*) from pg_stat_archiver;
select slot_name, pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn) from pg_replication_slots;
select pg_wal_lsn_diff(pg_current_wal_lsn(), replay_lsn)::float from pg_stat_replication;

-- pgAdmin and DBeaver
select set_config('bytea_output', 'hex', false) from pg_show_all_settings() where name = 'bytea_output';
select * from pg_show_all_settings() where false;
select coalesce(pg_stat_get_numscans('pg_class'::regclass), 0) >= 0;

-- DuckDB reads a table by ranges of ctid
create table app_signed (id int primary key);
insert into app_signed values (-2147483648), (-1), (0), (1);
select count(*) from app_signed where ctid between '(0,0)'::tid and '(4294967295,0)'::tid;
delete from app_signed where ctid = (select ctid from app_signed where id = {{-1|-2147483648}}) returning id;
drop table app_signed;
