-- Definitions as the catalogs print them. ViewDefinitionTests makes each view of this file again from its printed text.
create schema shown;
create schema aside;
set search_path = shown;
set time zone 'UTC';
create type mood as enum ('sad', 'glad');
create type pair as (n int, word text);
create domain code as text check (value <> '');
create table person (id int primary key, name varchar(20), note text, born date, seen timestamptz, pay numeric(8, 2), score bigint, rate real, tags text[], doc jsonb, ok boolean, sign char(3), feel mood, two pair, key code);
create table visit (id int primary key, person int, day date, mins smallint, "Long Name" text);
create table aside.place (id int primary key, name text);
insert into person values (1, 'Ann', 'a%', '2000-01-31', '2020-05-06 07:08+00', 10.5, 7, 1.5, '{a,b}', '{"a": {"b": 1}}', true, 'x', 'sad', (1, 'one'), 'k1'), (2, 'Bo', null, '1990-12-01', null, null, null, 2, '{}', '[1]', false, 'yy', 'glad', (2, 'two'), 'k2');
insert into visit values (1, 1, '2021-01-01', 5, 'first'), (2, 1, '2021-01-02', 15, null), (3, 3, '2021-02-01', 25, 'third');
insert into aside.place values (1, 'here');
create function twice(n bigint, word text default 'w') returns bigint language sql immutable return n * 2;
create function aside.many(variadic n numeric[]) returns int language sql return cardinality(n);
create function pairs(n int) returns setof pair language sql as 'select n, ''p''::text';
create function anyrow() returns record language sql as 'select 1, ''r''::text';

-- expressions
create view e_literals as select 1 as a, -1 as b, 1.50 as c, 3000000000 as d, 'it''s' as e, null as f, true as g, date '2020-1-2' as h, interval '90 min' as i, b'101' as j, '{1,2}'::int[] as k, 'abcdef'::varchar(3) as l, 1.25::numeric(4, 1) as m, null::int as n, 'sad'::mood as o, 'k'::code as p, '5'::int as q, 2 + 2;
create view e_operators as select id + 1 as a, (id + 1) * 2 as b, id - (id - 1) as c, -id as d, pay * id as e, score % 2 as f, name || note as g, name || id as h, rate * 2 as i, born + 1 as j, seen - interval '1 day' as k, seen > born as l, tags || 'c'::text as m, doc -> 'a' ->> 'b' as n, id / 2.0 as o, sign = 'x' as p, key = 'k1' as q, feel > 'sad' as s from person;
create view e_conditions as select not ok as a, not (ok and id > 1) as b, ok or id > 1 and note is null as c, (ok or id > 1) and note is not null as d, ok is not true as e, id is distinct from score as f, id is not distinct from 1 as g, id between 1 and 2.5 as h, id not between symmetric 2 and 1 as i, note is distinct from null as j from person;
create view e_lists as select id in (1, 2) as a, id not in (1) as b, id in (1, 2, score) as c, note in ('a', 'b') as d, score in (1, 2) as e, id = any (array[1, 2]) as f, note <> all (tags) as g, id = any ('{1}') as h, feel in ('sad', 'glad') as i from person;
create view e_varchar_list as select name in ('Ann', 'Cy') as a from person;
create view e_patterns as select name like 'A%' as a, note not ilike 'a!%' escape '!' as b, name similar to '(A|B)%' as c, note ~ '^a' as d, sign like 'x%' as e, note collate "C" < 'b' as f, name > 'a' collate "C" as g from person;
create view e_rows as select (id, name) = (1, 'Ann') as a, (id, score) <> (1, 7) as b, (id, note) < (2, 'b') as c, (id, score) in ((1, 7), (2, 2)) as d, row(id, 'w')::pair as e, (two).word as f, (two).* from person;
create view e_casts as select id::text as a, id::int as b, name::text as c, name::varchar as d, (id + 1)::bigint as e, (doc -> 'a' ->> 'b')::int + 1 as f, pay::numeric(4, 1) as g, cast(seen as date) as h, note::code as i, array[id]::text[] as j, id::bigint::text as k, text(ok) as l from person;
create view e_choices as select case when ok then 1 when id > 1 then 2.5 end as a, case name when 'Ann' then 'x' else note end as b, 1 + case when ok then case when id = 1 then 1 else 2 end else 3 end as c, coalesce(score, 0) as d, coalesce(name, 'none') as e, coalesce(name, note) as f, nullif(id, 1) as g, greatest(id, pay) as h, least(born, '1995-01-01') as i from person;
create view e_arrays as select array[id, 2] as a, array[[1, 2], [3, 4]] as b, array[]::text[] as c, tags[1] as d, tags[1:2] as e, tags[:1] as f, (array[1, 2])[id] as g, doc['a']['b'] as h, array_append(tags, 'z') as i, array_length(tags, 1) as j from person;
create view e_calls as select lower(name) as a, left(note, 1) as b, round(pay, 1) as c, concat(name, 'x', id) as d, date_trunc('day', seen) as e, to_char(born, 'YYYY') as f, make_interval(days => id) as g, jsonb_build_object('k', id, 'n', null) as h, jsonb_extract_path_text(doc, 'a', 'b') as i, twice(id) as j, twice(word => 'v', n => 2) as k, aside.many(1, 2.5) as l, sqrt(id) as m, length(key) as n from person;
create view e_forms as select extract(year from born) as a, substring(name from 2 for 1) as b, substring(name, 2) as c, substring(note from 'a') as d, trim(name) as e, trim(leading 'A' from name) as f, position('n' in name) as g, overlay(note placing 'z' from 1) as h, seen at time zone 'UTC' as i, (born, born + 1) overlaps (born, born + 2) as j, normalize(note, nfc) as k, current_date > born as l, current_timestamp(2) > seen as m, current_schema as n from person;
create view e_subqueries as select (select max(mins) from visit where person = person.id) as a, exists (select 1 from visit v where v.person = p.id) as b, array(select id from visit order by id) as c, p.id in (select person from visit) as d, p.name not in (select name from aside.place) as e, p.id > all (select 0) as f, (p.id, p.born) in (select id, day from visit) as g, (select 1) + 1 as h, p.id = any ((select array[1])::int[]) as i from person p, person where p.id = person.id;
create view e_whole_rows as select row_to_json(v)::text as a, to_jsonb(s.*) as b, v is null as c, (v).mins from visit v, (select 1 as one) s;

-- clauses
create view c_star as select * from visit;
create view c_named (a, "B") as select id, person, day from visit;
create view c_distinct as select distinct on (person) person, id + 1 as next from visit order by person, next desc, lower("Long Name") nulls first limit 2 offset 1;
create view c_groups as select person, count(*), sum(mins) / count(distinct day) as mean, max(day) filter (where mins > 5) as last, string_agg("Long Name", ',' order by id desc) as names from visit group by 1 having count(*) > 0 order by 2, sum(mins);
create view c_group_expressions as select lower(name) as low, id % 2 as odd, 1 as one, min(name), string_agg(distinct name, ',' order by name) from person group by low, id % 2, 3;
create view c_sets as select person, day, grouping(person, day), avg(mins) from visit group by distinct rollup (person, (day, id)), cube (mins), grouping sets ((), id, (person, day));
create view c_ordered_sets as select percentile_cont(0.5) within group (order by mins) as a, mode() within group (order by day desc) as b, rank(7) within group (order by id) as c from visit;
create view c_windows as select id, rank() over w as a, sum(mins) over (w rows 1 preceding) as b, lag(mins, 1) over (partition by person order by id) as c, count(*) over () as d, min(id) over (order by day range between '1 day' preceding and current row exclude ties) as e, max(id) filter (where id > 1) over (order by id groups between current row and unbounded following) as f from visit window w as (partition by person order by id), unused as (order by mins + 1);
create view c_ties as select person from visit order by person fetch first 1 row with ties;
create view c_locks as select v.id from visit v, person for share of v skip locked;
create view c_values as values (1, 'a'), (2.5, null);
create view c_named_values (a, b) as values (1, 'a');
create view c_union as select id, 'a' as kind from person union all select id, 'b' from visit union all select 7, null order by kind, 1 limit 5;
create view c_mixed_sets as (select id from person union select person from visit) except (select 3 intersect select id from visit) union all (select id from visit order by id limit 1);
create view c_bracketed as (select id from visit) order by id limit 1;
create view c_with as with a (n) as materialized (select id from visit), visit as not materialized (select n from a) select * from visit, shown.visit v where v.id = n;
create view c_recursive as with recursive r (n, m) as (select 1, 'x' union all select n + 1, m from r where n < 3) search depth first by n set path cycle n set again using seen select n, m, again from r;
create recursive view c_recursive_view (n) as select 1 union select n + 1 from c_recursive_view where n < 3;
create view c_of_view as select old.a from c_named old;

-- FROM
create view f_joins as select p.name, v.day, place.name as place from person p join visit v on v.person = p.id and v.mins > 1 left join aside.place on place.id = v.id cross join (select 1 as one) s, generate_series(1, 2) g;
create view f_nested as select p.id from person p left join (visit v join visit w on v.id = w.id) on v.person = p.id right join (visit a join aside.place b using (id)) j on j.id = p.id;
create view f_using as select * from visit join aside.place using (id) natural left join (select 5::bigint as mins, 1 as more) m;
create view f_full as select id, place.id as own, x.one from visit full join aside.place using (id), lateral (select place.id) as x (one);
create view f_full_star as select count(*) from (select * from visit full join aside.place using (id), aside.place other) s;
create view f_side_star as select place.* from visit left join aside.place using (id);
create view f_renamed as select a, j.b from (visit v (i) cross join aside.place) j (a, b);
create view f_same_names as select (select count(*) from visit where exists (select from visit)) as n from visit;
create view f_lateral as select p.id, t.tag, t.place, s.n from person p, unnest(p.tags) with ordinality t (tag, place), lateral (select count(*) as n from visit where person = p.id) s;
create view f_functions as select * from pairs(1) a, anyrow() b (x int, y text), rows from (generate_series(1, 2), anyrow() as (z int, zz text)) with ordinality c, unnest(array[1], array['u']) d (u1, u2), jsonb_each_text('{"k": "v"}'), json_to_record('{"q": 1}') e (q int);
create view f_deep as select (select (select (select (select (select (select id from visit order by id limit 1) as a) as b) as c) as d) as e) as f;

select viewname, definition from pg_views where schemaname = 'shown' order by 1;
select relname, pg_get_viewdef(oid, {{true|0|30|70|-1}}) from pg_class where relnamespace = 'shown'::regnamespace and relkind = 'v' order by 1;
select table_name, view_definition from information_schema.views where table_schema = 'shown' and table_name like 'c\_s%' order by 1;
select pg_get_viewdef('c_star'), pg_get_viewdef('shown.c_star', true), pg_get_viewdef('person'::regclass);
select * from f_side_star order by 1 nulls first;
select * from f_full_star;
set search_path = aside;
select viewname, definition from pg_views where schemaname = 'shown' and viewname in ('e_literals', 'e_calls', 'f_joins', 'c_with') order by 1;
set search_path = shown;

-- tables change under their views
create table one (a int, b int, c int);
create table other (a int, d int);
insert into one values (1, 2, 3);
insert into other values (1, 4);
create view r_natural as select * from one natural join other;
create view r_bare as select b, d, (select count(*) from other where d > c) as n from one, other;
create view r_listed as select * from (one cross join other) j (p, q, u, s, t);
create view r_plain as select a, b from one o where c > 0;
create view r_above as select * from r_plain;
alter table other add column b int default 9, add column c int default 9;
alter table one add column e int;
select viewname, definition from pg_views where viewname like 'r\_%' and schemaname = 'shown' order by 1;
select * from {{r_natural|r_bare|r_listed}};
alter table one rename column a to z;
alter table one rename column e to d;
alter table one rename to first;
alter table first rename column c to y;
alter view r_plain rename column b to bb;
alter table other set schema aside;
select viewname, definition from pg_views where viewname like 'r\_%' and schemaname = 'shown' order by 1;
select * from {{r_natural|r_bare|r_listed|r_above}};

create table gap (a int primary key, b text, c int);
create view r_gap as select a, c, tableoid is null as none from only gap;
alter table gap drop column b;
alter table gap rename column c to b;
select pg_get_viewdef('r_gap');
select attnum, attname, attisdropped from pg_attribute where attrelid = 'gap'::regclass and attnum > 0 order by 1;

-- functions
create table log (id int primary key, word varchar(9) default 'none', n bigint);
create function b_return(a text, b int[] default '{1}', c numeric default 1, d text default null) returns text return case when a = 'x' then a || b[1] else (select max(word::text) from log where n = c) end;
create function b_block(a int, b int) returns int begin atomic select 1; select a + $2 from log where id = a; return a; end;
create function b_unnamed(int, pair) returns text return $1 + ($2).n;
create procedure b_writes(a int, w text) begin atomic insert into log values (a, 'w'); insert into log as l (id, n) values (1, 2), (3, default) on conflict (id) do update set n = excluded.n + l.n where l.n > 0 returning id; insert into log select id + 10 from visit on conflict do nothing; insert into log default values; update log set word = w, (id, n) = (log.id, 1) from visit v where v.id = log.id; update log l set n = default; with gone as (delete from log l using visit where visit.id = l.id returning l.*) select count(*) from gone; end;
select pg_get_functiondef(oid), pg_get_function_sqlbody(oid), pg_get_function_arguments(oid), pg_get_function_arg_default(oid, 2) from pg_proc where pronamespace = 'shown'::regnamespace and prosqlbody is not null order by proname;
select distinct objid::regproc::text, refobjid::regclass::text from pg_depend where classid = 'pg_proc'::regclass and refclassid = 'pg_class'::regclass and objid::regproc::text like 'b\_w%' order by 1, 2;
create sequence b_numbers;
create operator #+# (leftarg = int, rightarg = int, function = b_block);
create table b_keyed (id int primary key, word text);
create function b_needs() returns bigint begin atomic select word from b_keyed group by id; insert into b_keyed values (1) on conflict on constraint b_keyed_pkey do nothing; select nextval('b_numbers') + (1 #+# 2); end;
select coalesce((select relname from pg_class where oid = refobjid and refclassid = 'pg_class'::regclass), (select oprname from pg_operator where oid = refobjid and refclassid = 'pg_operator'::regclass), (select conname from pg_constraint where oid = refobjid)) from pg_depend where classid = 'pg_proc'::regclass and objid = 'b_needs'::regproc and refclassid in ('pg_class'::regclass, 'pg_operator'::regclass, 'pg_constraint'::regclass) group by 1 order by 1;
select parameter_name, parameter_default from information_schema.parameters where specific_schema = 'shown' and parameter_default is not null order by 1;

-- indexes and checks
create index i_collated on person ((id::text collate "C")) where note > 'a' collate "C";
create index i_forms on person (trim(name), (seen at time zone 'UTC'), (tags[1]), coalesce(score, 0)) where not (ok and id > 1) and name similar to 'A%';
alter table person add constraint k_shown check (key <> 'x' and case id when 1 then true else not (ok and id < 0) end);
select indexrelid::regclass, pg_get_indexdef(indexrelid), pg_get_expr(indpred, indrelid, true) from pg_index where indrelid = 'person'::regclass order by indexrelid::regclass::text;
select pg_get_constraintdef(oid, {{true|false}}) from pg_constraint where conname = 'k_shown';

drop schema shown, aside cascade;
reset search_path;
reset time zone;
