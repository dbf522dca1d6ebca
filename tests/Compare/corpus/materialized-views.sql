-- Materialized views: their rows, refreshes, dependencies, rights and catalogs.
create table mv_visits (id int primary key, page text, ms numeric);
insert into mv_visits values (1, 'home', 1.0), (2, 'cart', 2), (3, null, 3);
create materialized view mv_pages as select page, count(*) as n, max(ms) as ms from mv_visits group by page;
create materialized view {{|if not exists}} mv_pages as select 1;
create materialized view mv_empty (one, two) with (fillfactor = 70) as select n, n + 1 from mv_pages with no data;
create materialized view mv_wrong {{(a, b) as select 1|as select 1 a, 2 a|(a int) as select 1|as with d as (delete from mv_visits returning id) table d}};
create {{temp|unlogged|or replace}} materialized view mv_wrong as select 1;
create temp table mv_temporary (a int);
create materialized view mv_wrong as table mv_temporary;
drop table mv_temporary;
insert into mv_visits values (4, 'home', 0.5);
select * from mv_pages order by page nulls last;
select * from mv_empty;
create view mv_above as select * from mv_empty;
select * from mv_above;

-- Only REFRESH writes it.
{{insert into mv_pages values ('x', 1)|update mv_pages set n = 0|delete from mv_pages|truncate mv_pages|select * from mv_pages for update}};
with d as (delete from mv_pages returning n) table d;
alter table mv_pages {{add column x int|drop column n|alter column n type text|add check (n > 0)|enable row level security}};
create table mv_child (page text references mv_pages (page));
create policy p on mv_pages using (true);
drop {{table|view}} mv_pages;
{{drop|refresh}} materialized view {{mv_visits|mv_above|mv_none}};
alter materialized view mv_visits rename to mv_other;

-- REFRESH
refresh materialized view concurrently {{mv_pages|mv_empty}};
create unique index mv_partial on mv_pages (page) where n > 0;
refresh materialized view concurrently mv_pages;
drop index mv_partial;
create unique index mv_key on mv_pages (page);
refresh materialized view concurrently mv_pages with no data;
refresh materialized view concurrently mv_pages;
select * from mv_pages order by page nulls last;
update mv_visits set ms = 1.00 where id = 1;
delete from mv_visits where id = 2;
insert into mv_visits values (5, 'help', 5);
refresh materialized view concurrently mv_pages;
select page, n, ms::text from mv_pages order by page nulls last;
begin; delete from mv_visits; refresh materialized view {{|concurrently}} mv_pages; select count(*) from mv_pages; rollback;
select count(*) from mv_pages;
refresh materialized view mv_empty;
select * from mv_above order by 1;
refresh materialized view mv_empty with no data;
select * from mv_empty;
do $$ begin refresh materialized view mv_empty; create materialized view mv_inner as select 7 as n; end $$;
select (select count(*) from mv_empty), n from mv_inner;
drop materialized view mv_inner;
create materialized view mv_names as select page from mv_visits where id = 1 or id > 100;
create unique index on mv_names (page);
insert into mv_visits values (101, 'home', 0);
refresh materialized view {{|concurrently}} mv_names;
select * from mv_names;
drop materialized view mv_names;

-- The catalogs
comment on materialized view mv_pages is 'pages';
comment on column mv_pages.n is 'visits';
comment on table mv_pages is 'no';
select relname, relkind, relispopulated, relhasrules, relhasindex, obj_description(oid) from pg_class where relname in ('mv_pages', 'mv_empty') order by 1;
select matviewname, hasindexes, ispopulated, definition from pg_matviews where matviewname like 'mv\_%' order by 1;
select tablename from pg_tables where tablename like 'mv\_%' order by 1;
select table_name from information_schema.{{tables|columns}} where table_name like 'mv\_%' group by 1 order by 1;
select indexdef from pg_indexes where tablename = 'mv_pages';
reindex table mv_pages;

-- It follows changes of what it reads.
alter table mv_visits rename column page to path;
alter table mv_visits rename to mv_hits;
alter table mv_hits add column page int;
alter materialized view mv_pages rename column n to hits;
alter materialized view mv_pages rename to mv_paths;
create schema mv_space;
alter table mv_hits set schema mv_space;
alter materialized view mv_paths set schema mv_space;
alter schema mv_space rename to mv_room;
refresh materialized view {{|concurrently}} mv_room.mv_paths;
refresh materialized view mv_empty;
select * from mv_empty order by 1;
alter table mv_room.mv_hits {{drop column ms|alter column ms type text}};
drop table mv_room.mv_hits;
drop materialized view mv_room.mv_paths;
create type mv_mood as enum ('sad', 'glad');
create function mv_one() returns int language sql as 'select 1';
create materialized view mv_typed as select 'sad'::mv_mood as mood;
create materialized view mv_called as select mv_one();
drop {{type mv_mood|function mv_one}};
drop {{type mv_mood|function mv_one}} cascade;
select matviewname from pg_matviews where matviewname like 'mv\_%' order by 1;

-- The query runs with the owner's rights and policies, whoever refreshes it.
create user mv_owner;
create user mv_reader;
grant usage, create on schema mv_room to mv_owner, mv_reader;
grant select on mv_room.mv_hits to mv_owner;
alter table mv_room.mv_hits enable row level security;
create policy few on mv_room.mv_hits using (id < 4);
set role mv_owner;
create materialized view mv_room.mv_seen as select count(*) as n, current_user::text as who from mv_room.mv_hits;
reset role;
refresh materialized view mv_room.mv_seen;
select * from mv_room.mv_seen;
set role mv_reader;
{{select * from|refresh materialized view|drop materialized view}} mv_room.mv_seen;
create materialized view mv_room.mv_stolen as table mv_room.mv_hits;
reset role;
grant all on mv_room.mv_seen to mv_reader;
set role mv_reader;
{{select * from|refresh materialized view|delete from}} mv_room.mv_seen;
reset role;
revoke select on mv_room.mv_hits from mv_owner;
refresh materialized view mv_room.mv_seen;
select * from mv_room.mv_seen;
drop table mv_room.mv_hits cascade;
select count(*) from pg_class where relname like 'mv\_%';
drop schema mv_room;
drop user mv_owner, mv_reader;
