-- User-defined aggregates.
create table ag (id int primary key, g text, n int, t text);
insert into ag values (1, 'a', 3, 'x'), (2, 'a', null, 'y'), (3, 'a', 3, null), (4, 'b', 5, 'z'), (5, 'b', 7, 'w'), (6, 'c', null, null);
create function ag_add(s bigint, v int) returns bigint language sql strict immutable as 'select s + v';
create function ag_nulls(s int, v int) returns int language plpgsql as 'begin return coalesce(s, 0) + (v is null)::int; end';
create function ag_until5(s int, v int) returns int language sql strict as 'select nullif(v, 5) + s';
create function ag_text(s bigint) returns text language sql strict as $$select '<' || s || '>'$$;
create function ag_or_none(s int) returns text language sql as $$select coalesce(s::text, 'none')$$;
create function ag_next(s bigint) returns bigint language sql as 'select s + 1';
create function ag_join(s text, v text, sep text) returns text language sql as 'select concat_ws(sep, s, v)';
create function ag_first(s anyelement, v anyelement) returns anyelement language sql strict as 'select s';
create function ag_last(a anycompatiblearray) returns anycompatible language sql as 'select a[cardinality(a)]';
create function ag_extra(s int, v int) returns text language sql as $$select s || ' ' || (v is null)$$;
create function ag_all(s int, v int[]) returns int language sql as 'select s + cardinality(v)';
create type ag_pair as (total numeric, n int);
create function ag_pair_add(s ag_pair, v numeric) returns ag_pair language sql strict as 'select s.total + v, s.n + 1';
create function ag_pair_end(s ag_pair) returns numeric language sql as 'select round(s.total / nullif(s.n, 0), 2)';

create aggregate ag_sum(int) (sfunc = int4pl, stype = int, combinefunc = int4pl, parallel = safe, sspace = 8);
create aggregate ag_total(v int) (sfunc = ag_add, stype = bigint, initcond = '100', finalfunc = ag_text, finalfunc_modify = read_only);
create aggregate ag_count_nulls(int) (sfunc = ag_nulls, stype = int);
create aggregate ag_poisoned(int) (sfunc = ag_until5, stype = int, initcond = 0, finalfunc = ag_or_none);
create aggregate ag_rows(*) (sfunc = ag_next, stype = bigint, initcond = 0);
create aggregate ag_list(text, text) (sfunc = ag_join, stype = text);
create aggregate ag_cat(text) (sfunc = textcat, stype = text, initcond = '');
create aggregate ag_head(anyelement) (sfunc = ag_first, stype = anyelement);
create aggregate ag_array(anycompatible) (sfunc = array_append, stype = anycompatiblearray, initcond = '{}');
create aggregate ag_tail(anycompatible) (sfunc = array_append, stype = anycompatiblearray, finalfunc = ag_last);
create aggregate ag_extras(int) (sfunc = int4larger, stype = int, finalfunc = ag_extra, finalfunc_extra);
create aggregate ag_values(variadic int[]) (sfunc = ag_all, stype = int, initcond = 0);
create aggregate ag_mean(numeric) (sfunc = ag_pair_add, stype = ag_pair, initcond = '(0,0)', finalfunc = ag_pair_end);

-- strictness, with and without rows
select {{ag_sum|ag_total|ag_count_nulls|ag_poisoned|ag_extras|ag_mean}}(n) from ag where {{true|false|n is null}};
select g, ag_sum(n), ag_total(n), ag_count_nulls(n), ag_poisoned(n), ag_rows(*), ag_mean(n), ag_values(n, id, 1) from ag group by g order by g;
select ag_head({{n|t|array[id]}} order by id desc), ag_array({{n|t}} order by id), ag_tail(t order by id desc) from ag;
select ag_sum(distinct n), ag_cat(distinct g order by g desc), ag_list(t, '-' order by id desc), ag_rows(*) filter (where n > 3) from ag;
select g, ag_sum(n) from ag group by rollup (g) having ag_sum(n) > 5 order by ag_sum(n);
select id, {{ag_sum|ag_total|ag_mean|ag_array}}(n) over ({{order by id|partition by g order by id|order by id rows 1 preceding}}) from ag order by id;
select id, ag_rows(*) filter (where n > 3) over (order by id), ag_sum(ag_sum(n)) over (order by id) from ag group by id order by id;
select g, (select ag_sum(n)) from ag group by g order by g;
select ag_sum(2147483647) from ag;

-- wrong calls
select ag_sum(ag_sum(n)) from ag;
select ag_sum(row_number() over ()::int) from ag;
select id from ag where ag_sum(n) > 0;
select id, ag_sum(n) from ag;
select ag_sum(t) from ag;
select ag_rows() from ag;
select ag_total(v => n) from ag;
select ag_sum(distinct n) over () from ag;
call ag_sum(1);
create index on ag (ag_sum(n));
alter table ag add check (ag_sum(n) > 0);

-- the name of a built-in aggregate does not give it that aggregate's plans
create aggregate public.{{min|sum}}(int) (sfunc = int4mul, stype = int);
select public.{{min|sum}}(id), pg_catalog.min(id), sum(id) from ag;
select public.min(id) from ag;
drop aggregate public.min(int), public.sum(int);

-- wrong definitions
create aggregate ag_sum(int) (sfunc = int4pl, stype = int);
create aggregate ag_bad(int) ({{sfunc = int4pl|stype = int}});
create aggregate ag_bad(int) (sfunc = {{ag_none|ag_join|ag_sum}}, stype = int);
create aggregate ag_bad(int) (sfunc = ag_add, stype = bigint);
create aggregate ag_bad(int) (sfunc = ag_add, stype = int, initcond = 0);
create aggregate ag_bad(int) (sfunc = ag_extra, stype = int);
create aggregate ag_bad(int) (sfunc = int4pl, stype = int, initcond = 'x');
create aggregate ag_bad(int) (sfunc = int4pl, stype = int, finalfunc = ag_join);
create aggregate ag_bad(int) (sfunc = int4pl, stype = int, finalfunc = ag_until5, finalfunc_extra = true);
create aggregate ag_bad(int) (sfunc = int4pl, stype = int, parallel = maybe);
create aggregate ag_bad(int) (sfunc = ag_first, stype = anyelement);
create aggregate ag_bad(anyelement) (sfunc = int4pl, stype = int, initcond = 0);
create aggregate ag_bad(out int) (sfunc = int4pl, stype = int);
create aggregate ag_bad() (sfunc = ag_next, stype = bigint);
begin;
-- differs: not-supported
create aggregate ag_other(int) (sfunc = int4pl, stype = int, msfunc = int4pl, minvfunc = int4mi, mstype = int);
rollback;
begin;
-- differs: not-supported
create aggregate ag_other(order by int) (sfunc = int4pl, stype = int);
rollback;
begin;
create aggregate ag_other (basetype = int, sfunc = int4pl, stype = int);
rollback;

-- the catalog
comment on aggregate ag_rows(*) is 'counts';
select proname, prokind, prolang, prosrc, provolatile, proparallel, proisstrict, procost, pronargs, prorettype::regtype,
  pg_get_function_arguments(oid), pg_get_function_result(oid), obj_description(oid, 'pg_proc')
  from pg_proc where prokind = 'a' and proname like 'ag\_%' order by 1;
select aggfnoid::text, aggkind, aggnumdirectargs, aggtransfn, aggfinalfn, aggcombinefn, aggserialfn, aggfinalextra, aggfinalmodify, aggsortop,
  aggtranstype::regtype, aggtransspace, agginitval from pg_aggregate where aggfnoid::text like 'ag\_%' order by aggfnoid::text;
select refobjid::regproc::text from pg_depend where objid = 'ag_total'::regproc and refclassid = 'pg_proc'::regclass order by 1;
select routine_type, data_type from information_schema.routines where routine_name = 'ag_total';
select pg_get_functiondef('ag_sum'::regproc);
create view ag_v as select g, ag_total(distinct n order by n) filter (where id > 0) as total, ag_rows(*) over () as groups from ag group by g;
select pg_get_viewdef('ag_v');

-- changes
create or replace aggregate ag_total(v int) (sfunc = ag_add, stype = bigint, initcond = '200', finalfunc = ag_text);
create or replace aggregate ag_total(v int) (sfunc = ag_add, stype = bigint, initcond = '200');
create or replace aggregate ag_next(bigint) (sfunc = int8pl, stype = bigint);
create or replace function ag_sum(int) returns int language sql as 'select 1';
alter function ag_sum(int) strict;
alter aggregate ag_sum(int) strict;
alter aggregate ag_next(bigint) rename to ag_x;
alter aggregate ag_none(int) rename to ag_x;
alter aggregate ag_total(int) rename to ag_grand;
alter function ag_add(bigint, int) rename to ag_plus;
create schema ag_s;
alter aggregate ag_grand(int) set schema ag_s;
alter aggregate ag_rows(*) owner to current_user;
select * from ag_v order by g;
select ag_s.ag_grand(n) from ag;

-- DISTINCT sorts its input
select ag_cat(distinct t), ag_list(distinct t, '-'), ag_head(distinct -n), ag_tail(distinct -n) from ag where t is not null and n is not null;
select numeric_larger(1.5, 2), numeric_smaller(1.5, 2), date_larger('2024-01-01', '2023-01-01'), timestamp_smaller('2024-01-01', '2023-01-01');
select interval_larger('1 day', '2 hours'), interval_pl('1 day', '2 hours'), booland_statefunc(true, false), boolor_statefunc(true, false);
select int4and(6, 3), int8or(6, 3), int4xor(6, 3);

-- dependencies
drop function ag_sum(int);
drop aggregate {{ag_next(bigint)|ag_none(int)|ag_sum(text)|ag_sum}};
drop aggregate if exists ag_none(int);
drop aggregate ag_s.ag_grand(int);
drop function {{ag_plus|ag_text}};
drop type ag_pair;
drop type ag_pair cascade;
drop schema ag_s cascade;
select * from ag_v;
drop routine ag_sum(int);
drop aggregate ag_cat(text), ag_array(anycompatible);
drop function ag_plus, ag_nulls, ag_until5, ag_text, ag_or_none, ag_next, ag_join, ag_first, ag_last, ag_extra, ag_all cascade;
select proname from pg_proc where proname like 'ag\_%';
drop table ag;
