-- Users' operators and casts: resolution, dependencies, stored texts and catalogs.
create function op_near(a int, b int) returns boolean language sql immutable as 'select abs(a - b) <= 1';
create function op_twice(a int) returns int language sql immutable as 'select a * 2';
create function op_glue(a text, b int) returns text language plpgsql immutable as $$ begin return repeat(a, b); end $$;
create function op_first(a anyarray, b anyelement) returns boolean language sql immutable as 'select a[1] = b';
create operator ~~~ (leftarg = int, rightarg = int, function = op_near, commutator = ~~~);
create operator ~~~ (leftarg = int, rightarg = int, function = op_near);
create operator @@@ (rightarg = int, procedure = op_twice);
create operator * (leftarg = text, rightarg = int, function = op_glue);
create operator ^# (leftarg = anyarray, rightarg = anyelement, function = op_first);
create operator === (leftarg = int, rightarg = int, function = int4eq, hashes, merges);
create operator !== (leftarg = int, rightarg = int, function = int4ne, negator = ===);
select oprcanhash, oprcanmerge, oprnegate::regoper from pg_operator where oprname in ('===', '!==') order by oprname;
drop operator !== (int, int);
create operator ### ({{leftarg = int, rightarg = int|leftarg = int, function = op_twice|function = op_near}});
create operator ### (leftarg = int, rightarg = int, function = {{op_twice|op_none}});
select 1 ~~~ 2, 1 ~~~ 3, null::int ~~~ 1, @@@ 4, 'ab'::text * 2, 2 * 3, array['a'] ^# 'a'::text, '1' ~~~ 1;
select 'x'::text * 2 || 'y', 1 + 1 ~~~ 3, 1 operator(public.~~~) 2, operator(public.@@@) 1;
select {{1 operator(pg_catalog.~~~) 2|'a'::text ~~~ 'b'::text|@@@ 'a'::text|1.5 ~~~ 2}};
select 2 ~~~ {{any|all}} ({{array[1, 5]|select generate_series(1, 3)}});

create table op_t (id int primary key, n int check (n ~~~ id), d int default @@@ 21);
insert into op_t (id, n) values {{(1, 2)|(2, 5)|(3, 3)}};
create index op_t_twice on op_t ((@@@ n));
create view op_v as select id, @@@ n as twice, 'a'::text * n as glued from op_t where n ~~~ 2;
select * from op_v order by id;
select pg_get_viewdef('op_v'), pg_get_indexdef('op_t_twice'::regclass);
select pg_get_constraintdef(oid) from pg_constraint where conrelid = 'op_t'::regclass and contype = 'c';
select oprname, oprkind, oprleft::regtype, oprright::regtype, oprresult::regtype, oprcode, oprcom = oid
    from pg_operator where oprcode::text like 'op\_%' order by 1;
comment on operator ~~~ (int, int) is 'near';
select obj_description(oid, 'pg_operator') from pg_operator where oprname = '~~~';

-- Stored texts follow an operator into another schema, and do not depend on the reader's path.
create schema op_s;
alter operator @@@ (none, int) set schema op_s;
select @@@ 1;
select * from op_v order by id;
insert into op_t (id, n) values (4, 4) returning d;
select pg_get_viewdef('op_v');
set search_path = pg_catalog;
select * from public.op_v order by id;
reset search_path;

drop {{function op_near|operator ~~~ (int, int)|operator ~~~ (text, text)|operator if exists ~~~ (text, text)|schema op_s}};
drop function op_near cascade;
select 1 ~~~ 2;
select count(*) from pg_views where viewname = 'op_v';
insert into op_t (id, n) values (9, 1);
drop schema op_s cascade;
drop table op_t;
drop operator * (text, int), ^# (anyarray, anyelement);
drop operator if exists === (int, int);
drop function op_twice, op_glue, op_first;

-- Casts
create type op_mood as enum ('sad', 'glad');
create type op_pair as (a int, b int);
create function op_rank(op_mood) returns int language sql immutable as $$ select case $1 when 'sad' then 0 else 1 end $$;
create function op_both(int) returns op_pair language sql immutable as 'select $1, $1';
select 'glad'::op_mood::int;
create cast (op_mood as int) with function op_rank(op_mood);
create cast (op_mood as int) with function op_rank(op_mood);
create cast (op_mood as {{text|op_mood}}) with function op_rank(op_mood);
create cast (int as op_pair) with function op_both(int) as assignment;
create cast (varchar as op_mood) with inout as implicit;
select 'glad'::op_mood::int, cast(null::op_mood as int), (7::op_pair).b;
create table op_c (id int primary key, m op_mood, p op_pair);
insert into op_c values (1, 'sad'::varchar, 5);
insert into op_c values ('sad'::op_mood, 'sad', 5);
select id, m, p, op_rank('glad'::varchar) from op_c where m = 'sad'::varchar::op_mood;
create view op_ranks as select m::int as rank from op_c;
select *, pg_get_viewdef('op_ranks') from op_ranks;
select castsource::regtype, casttarget::regtype, castfunc::regproc, castcontext, castmethod from pg_cast
    where 'op_mood'::regtype in (castsource, casttarget) order by castcontext;
drop view op_ranks;
drop {{function op_rank|cast (op_pair as int)|cast if exists (op_pair as int)}};
drop cast (op_mood as int);
select 'glad'::op_mood::int;
drop table op_c;
drop type op_mood, op_pair cascade;
select count(*) from pg_proc where proname like 'op\_%';

-- The old syntax of CREATE AGGREGATE
create aggregate op_sum (basetype = int, sfunc = int4pl, stype = int, initcond = '0');
create aggregate op_wrong (sfunc = int4pl, stype = int);
select op_sum(n) from generate_series(1, 4) n;
drop aggregate op_sum(int);

select oidvectortypes('23 1009'), oidvectortypes(''), '{1}'::int[]::anyarray, 'a'::text::anyelement;
select 1::anyarray;
