-- What ORMs read back after a migration, and compare with their models.
create table shown (
  id serial primary key, n int default 0, m int default -1, b bigint default 5000000000, z bigint default '7', small smallint default '1',
  d numeric(8, 2) default 0, e numeric default '0', f numeric default 1.50, g numeric(8, 2) default '0.0', r real default 1.5, p float8 default '2',
  s varchar(20) default 'it''s', t text default '', c char(2) default 'ab', v varchar default 'a'::varchar, o boolean default 'f', y boolean default TRUE,
  j jsonb default '{"b":1,  "a":[]}', k json default '[ ]', a text[] default '{a, b}', w int[] default array[1, 2], x varchar[] default array[]::varchar[],
  u uuid default gen_random_uuid(), day date default '2020-1-2', ts timestamp(3) default current_timestamp(3), tz timestamptz default NOW(),
  utc timestamp default timezone('utc', now()), later timestamptz default now() + interval '1 day', span interval default '90 minutes',
  nothing text default null, total numeric generated always as (d * n + 1) stored, low text generated always as (lower(s) || '!') stored);
select attname, atthasdef, pg_get_expr(adbin, adrelid), pg_get_expr(adbin, adrelid, true)
  from pg_attribute left join pg_attrdef on (adrelid, adnum) = (attrelid, attnum) where attrelid = 'shown'::regclass and attnum > 0 order by attnum;
select column_name::text, column_default::text, generation_expression::text from information_schema.columns where table_name = 'shown' order by ordinal_position;

alter table shown
  add constraint c01 check (d >= 0), add constraint c02 check (n between 1 and 10 and m <> -1), add constraint c03 check (s in ('a', 'b')),
  add constraint c04 check (t not in ('a', 'b') or n in (1, 2)), add constraint c05 check (s <> '' and length(s) < 10), add constraint c06 check (t like 'a%' and s not ilike '%b'),
  add constraint c07 check (not o or (y and n is not null)), add constraint c08 check ((n + 1) * 2 > m - (b - 1) and -n < 0), add constraint c09 check (p > 0 and r > 0 and f > 0.5),
  add constraint c10 check (day < ts and tz > '2020-01-01'), add constraint c11 check (coalesce(s, '') <> t and nullif(n, 0) is null), add constraint c12 check (j ->> 'a' is distinct from 'x' and j ? 'b'),
  add constraint c13 check (o), add constraint c14 check (o is not true and y = false), add constraint c15 check (s ~ '^[a-z]+$'), add constraint c16 check (n::text = t and t::int > 0 and f::numeric(5, 1) > 1),
  add constraint c17 check (t = any (a) and n <> all ('{1,2}') and a @> array['x']), add constraint c18 check (extract(year from day) > 2000), add constraint c19 check (b in (1, 2) and d in (1, 2.5) and c in ('a', 'b')),
  add constraint c20 check (case when o then n else 0 end > 0), add constraint c21 check (n not between 1 and 2 or n in (7)),
  add constraint c22 check (((s)::text = ANY ((ARRAY['a'::character varying, 'b'::character varying])::text[]))), add constraint c23 check (c = 'a' and small > 0 and greatest(d, 1) > round(f, 2));
select conname, pg_get_constraintdef(oid), pg_get_expr(conbin, conrelid) from pg_constraint where conrelid = 'shown'::regclass and contype = 'c' order by 1;
select conname, pg_get_constraintdef(oid, true) from pg_constraint where conrelid = 'shown'::regclass and contype = 'c' order by 1;
select check_clause::text from information_schema.check_constraints where constraint_name in ('c01', 'c13') order by constraint_name;
select constraint_name::text, column_name::text from information_schema.constraint_column_usage where table_name = 'shown' order by constraint_name, column_name;
select conname, conkey from pg_constraint where conrelid = 'shown'::regclass and conname in ('c03', 'c12') order by 1;

create index shown_parts on shown (small, n desc, b, d, s, c, o, u, day, tz, p) include (t);
select opcname, opcdefault, opfname from pg_index, unnest(indclass::oid[]) with ordinality part(class, place), pg_opclass c, pg_opfamily f
  where indexrelid = 'shown_parts'::regclass and c.oid = class and f.oid = opcfamily order by place;
select amname, pg_indexam_has_property(oid, '{{can_order|can_unique|can_multi_col|CAN_INCLUDE|asc}}') from pg_am order by 1;
select pg_index_has_property('{{shown_parts|shown}}', '{{index_scan|backward_scan|asc}}');
select name, pg_index_column_has_property('shown_parts', {{0|1|2|12|13}}, name)
  from unnest(array['asc', 'desc', 'nulls_first', 'nulls_last', 'orderable', 'distance_orderable', 'returnable', 'search_array', 'search_nulls', 'other']) name;
select schemaname, relname from pg_statio_all_tables where relid = 'shown'::regclass;
select count(*) from pg_settings where vartype in ('integer', 'real') and setting !~ '^-?[0-9][0-9.e+-]*$';
drop table shown;

create type shown_state as enum ('a', 'b');
create domain shown_word as text;
create table shown (s shown_state default 'a' check (s <> 'b'), many shown_state[] default '{a}', w shown_word default 'x');
select pg_get_expr(adbin, adrelid) from pg_attrdef where adrelid = 'shown'::regclass order by adnum;
select pg_get_constraintdef(oid) from pg_constraint where conrelid = 'shown'::regclass;
drop table shown;
drop type shown_state, shown_word;

create sequence shown_small as smallint;
create sequence shown_int as integer increment -1;
create sequence shown_big maxvalue 100;
select sequencename, data_type, seqtypid::regtype from pg_sequences join pg_sequence on seqrelid = sequencename::text::regclass where sequencename like 'shown%' order by 1;
select data_type::text, numeric_precision::int from information_schema.sequences where sequence_name like 'shown%' order by sequence_name;
drop sequence shown_small, shown_int, shown_big;

-- Django's way to another type of a key
create table keyed (id int generated by default as identity primary key);
create table keyed_child (id varchar(5) primary key, parent int references keyed);
insert into keyed default values;
insert into keyed_child values ('a', 1);
alter table keyed alter id type {{bigint using id::bigint|integer using id::integer|bigint using id}};
alter table keyed_child alter parent type bigint using parent::bigint, alter id type text using id::text;
insert into keyed_child values ('longer', {{2|1}});
select * from keyed join keyed_child on parent = keyed.id;
drop table keyed_child, keyed;

-- xmin as a concurrency token
create table versioned (id int primary key, a text, b text);
insert into versioned values (1, 'x', null), (2, 'y', 'z') returning pg_typeof(xmin);
create table versions_read as select id, xmin::text as version from versioned;
update versioned set a = null, b = 'x' where id = 1 and xmin = (select version::xid from versions_read where id = 1);
update versioned set a = 'lost' where id = 1 and xmin = (select version::xid from versions_read where id = 1);
alter table versioned add c int;
select id, v.xmin::text = version from versioned v join versions_read using (id) order by id;
select v.xmin is null from versions_read r left join versioned v on v.id = r.id + 1 order by r.id;
delete from versioned v using versions_read r where r.id = v.id and v.xmin::text = r.version returning v.id;
select xmin from (select * from versioned) s;
drop table versioned, versions_read;

-- Declared dimensions, operators, and the key that a view groups by.
create table in_grid (id int primary key, line int[], grid int[][], name text);
alter table in_grid alter line type text[][][];
select attname, attndims from pg_attribute where attrelid = 'in_grid'::regclass and attnum > 0 order by attnum;
select oprkind, oprresult::regtype from pg_operator where oprname = '+' and oprleft = 'int4'::regtype and oprright = 'int4'::regtype;
create view in_grouped as select id, name, count(*) from in_grid group by id;
select c.conname from pg_depend d join pg_constraint c on c.oid = d.refobjid and d.refclassid = 'pg_constraint'::regclass join pg_rewrite r on r.oid = d.objid where r.ev_class = 'in_grouped'::regclass;
drop table in_grid cascade;

-- What PostgREST, SQLAlchemy and Synapse read.
create table in_authors (id int primary key, name text);
create view in_names as select id, name from in_authors;
create index in_by_name on in_authors (name) with (fillfactor = 60);
select ev_action::text like '({QUERY %', ev_action::text like '%:resorigtbl ' || 'in_authors'::regclass::oid || ' :resorigcol 2 %'
    from pg_rewrite where ev_class = 'in_names'::regclass;
select pg_get_indexdef(oid), reloptions from pg_class where relname = 'in_by_name';
select count(most_common_vals::text) from pg_stats where tablename = 'none';
drop table in_authors cascade;
