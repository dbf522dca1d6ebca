-- Stored functions and procedures: how they are made, chosen, called, shown and dropped.
create table sf_t (id int primary key, name text);
insert into sf_t values (1, 'a'), (2, 'b'), (3, null);

-- bodies in SQL
create function sf_add(a int, b int default 10) returns int immutable strict parallel safe language sql as 'select a + $2';
create function sf_add(text, text) returns text return $1 || $2;
create function sf_name(id int) returns sf_t.name%type stable begin atomic select name from sf_t where sf_t.id = sf_name.id; end;
create function sf_all(out n int, out label text) returns setof record language sql rows 3 cost 5 as $$ select id, name from sf_t order by id $$;
create function sf_put(n int) returns sf_t language sql as $$ delete from sf_t where id = n; insert into sf_t values (n, 'put') returning * $$;
create function sf_label(sf_t) returns text language sql as $$ select $1.id || coalesce($1.name, '-') $$;
create function sf_ids() returns table (id int) language sql as 'select id from sf_t order by 1';
create function sf_nothing() returns void language sql as '';
select sf_add(1), sf_add(1, 2), sf_add(b => 1, a => 2), sf_add(1, null), sf_add('a', 'b'), sf_name(2), sf_name(9), sf_nothing() is null;
select sf_add({{|1, 2, 3|true|c => 1|a => 1, 2|a => 1, a => 2|2147483647, 1|distinct 1}});
select sf_add(id) as k, count(*) from sf_t group by sf_add(id) order by 1;
select id from sf_t where sf_add(id, id) = 4;
select * from sf_all();
select sf_all(), (sf_all()).label;
select *, sf_ids() from sf_ids() x order by 1, 2;
select * from sf_put(4);
select (sf_put(4)).name;
select sf_label(t), sf_label(row(7, 'x')) from sf_t t order by id;
create function sf_sum(variadic n numeric[]) returns numeric language sql as 'select sum(x) from unnest(n) x';
create function sf_sum(n numeric) returns numeric language sql as 'select -n';
select sf_sum(1), sf_sum(1, 2.5), sf_sum(variadic array[3, 4]);
create function sf_first(anyarray, out v anyelement, out n int) language plpgsql as $$ declare x v%type := $1[1]; begin v := x; n := cardinality($1); end $$;
select * from sf_first({{array[1, 2]|array['a']|'{1}'}});
create function sf_add(a int) returns int return 0;
select sf_add(1);
drop function sf_add;
drop function sf_add(int);
create function upper(int) returns int return -$1;
select upper(1), upper('a'), public.upper(2);
drop function upper(in int);
prepare sf_p(int) as select sf_add($1, 1);
execute sf_p(1);
create or replace function sf_add(a int, b int default 10) returns int immutable strict parallel safe language sql as 'select a * b';
execute sf_p(5);
deallocate sf_p;

-- what is refused
create function sf_bad({{a int, a int|a int default 1, b int|variadic a int|out a int default 1|a nothing|a int default 'x'|out a text}}) returns int language sql as 'select 1';
create function sf_bad() returns {{int|anyelement|trigger|sf_t}} language sql as {{'select now()'|'select 1, 2, 3'|'delete from sf_t'}};
create function sf_bad() returns int {{as 'select 1'|language sql|language nothing as 'x'|language sql as 'select * from sf_gone'|language plpgsql as 'begin retur 1; end'|language plpgsql return 1|stable volatile return 1|rows 5 return 1}};
create {{|or replace}} function sf_add(a int, {{b|c}} int) returns {{int|text}} language sql as 'select null::int';
select sf_bad();
drop function {{sf_bad|sf_bad(int)|if exists sf_bad(int)|if exists sf_bad(nothing)}};
call sf_nothing();
set check_function_bodies = off;
create function sf_bad() returns int language sql as 'select 1 from sf_gone';
reset check_function_bodies;
select sf_bad();
drop routine sf_bad();

-- procedures
create procedure sf_move(k int, out moved int, variadic names text[]) language sql as $$ update sf_t set name = names[1] where id = k returning id $$;
call sf_move(1, null, 'x', 'y');
call sf_move(k => 2, moved => null, variadic names => array['z']);
select sf_move(1, 'x');
drop function sf_move(int, text[]);
alter procedure sf_move rename to sf_moved;
select pg_get_functiondef('sf_moved'::regproc);
drop procedure sf_moved(int, out int, variadic text[]);

-- settings
create function sf_zone() returns text language sql set timezone = 'Asia/Tokyo' set app.key to 'v' as $$ select current_setting('timezone') || current_setting('app.key') $$;
select sf_zone(), current_setting('timezone') = 'Asia/Tokyo';
alter function sf_zone() reset timezone set timezone from current security definer leakproof;
select proconfig[1], prosecdef, proleakproof from pg_proc where proname = 'sf_zone';
alter function sf_zone() reset all;
create schema sf_s;
alter function sf_zone set schema sf_s;
select sf_zone();
select 'sf_s.sf_zone'::regproc, 'sf_s.sf_zone()'::regprocedure, pg_function_is_visible('sf_s.sf_zone'::regproc);
drop schema sf_s;
drop schema sf_s cascade;

-- in definitions
create function sf_twice(int) returns int immutable language plpgsql as 'begin return $1 * 2; end';
create table sf_u (a int default sf_twice(2) check (sf_twice(a) < 100), b int generated always as (sf_twice(a)) stored);
create view sf_v as select sf_twice(id) as n from sf_t;
insert into sf_u {{default values|values (50)}} returning *;
alter table sf_u add column c int default sf_twice(4);
alter function sf_twice(int) rename to sf_double;
insert into sf_u default values returning *;
select * from sf_v order by 1;
drop function sf_double(int);
drop function sf_double(int) cascade;
insert into sf_u {{default values|values (50)}} returning *;
select * from sf_v;
create type sf_mood as enum ('sad', 'glad');
create domain sf_positive as int check (value > 0);
create function sf_typed(m sf_mood, n sf_positive) returns sf_mood[] language plpgsql as $$ declare k sf_positive := n - 1; begin return array[m, 'glad']; end $$;
select sf_typed('sad', {{0|1|2}})::text;
drop type sf_mood;
drop type sf_mood cascade;
drop domain sf_positive;

-- catalogs
comment on function sf_add(int, int) is 'adds';
select proname, prokind, provolatile, proparallel, proisstrict, proretset, pronargs, pronargdefaults, procost, prorows, proargnames, proargmodes::text, proacl::text, lanname,
  pg_get_function_arguments(p.oid), pg_get_function_identity_arguments(p.oid), pg_get_function_result(p.oid), obj_description(p.oid, 'pg_proc'), p.oid::regprocedure::text
  from pg_proc p join pg_language l on l.oid = prolang where proname like 'sf\_%' order by 1, 15;
select pg_get_functiondef({{'sf_add(int, int)'|'sf_all()'|'sf_first(anyarray)'}}::regprocedure);
select routine_name, routine_type, data_type, external_language, is_deterministic, security_type from information_schema.routines where routine_name like 'sf\_%' order by 1, 3;
select parameter_name, parameter_mode, data_type from information_schema.parameters where specific_name like 'sf\_all%' order by ordinal_position;
select 'trigger'::regtype, has_function_privilege('sf_add(int, int)', 'execute');

drop table sf_t;
drop table sf_t, sf_u cascade;
drop function if exists sf_name;
drop function sf_add(int, int), sf_add(text, text), sf_all, sf_ids, sf_nothing, sf_sum(numeric), sf_sum(numeric[]), sf_first;
-- functions of a schema, named by what is kept
create schema sf_app;
create function sf_app.positive(int) returns bool immutable language plpgsql as 'begin return $1 > 0; end';
create function sf_app.seven() returns int return 7;
set search_path = sf_app, public;
create table sf_app.t (id int primary key default seven() check (positive(id)), ok bool generated always as (positive(id - 7)) stored);
create index on sf_app.t (ok);
create view sf_app.v as select id, ok, positive(id) from t;
create domain sf_app.counted as int check (positive(value));
reset search_path;
select seven();
select sf_app.seven(1);
insert into sf_app.t default values;
insert into sf_app.t values (0);
alter schema sf_app rename to sf_other;
insert into sf_other.t values (8);
select * from sf_other.v order by id;
select {{1|0}}::sf_other.counted;
drop schema sf_other cascade;
create function pg_temp.sf_own(out a int, out b text) language plpgsql as $$ begin a := 1; b := 'x'; end $$;
select * from pg_temp.sf_own();
select sf_own();
drop function pg_temp.sf_own();
create extension if not exists plpgsql with schema pg_catalog;
select extname, extnamespace::regnamespace, extversion from pg_extension where extname = 'plpgsql';
