-- Each clause of the grammar, with the words that may be left out. NothingDroppedTests names parts that no statement has.
create table cl (id int primary key, g int, t text, a int[]);
create table cm (id int constraint cm_key primary key, g int null, note text constraint cm_note not null default 'n', constraint cm_g unique (g), check (g > 0));
insert into cl values (1, 1, 'ab', '{1,2,3}'), (2, 1, 'a%', '{}'), (3, 2, 'B', null), (4, null, null, '{4}');
insert into cm as m (id, g) values (1, 1), (3, 5) returning m.*, id + 1 as next;

-- expressions
select id, -g, +g, ~g, @ g, g operator(pg_catalog.+) 1, not g > 1, g > 1 and id < 4 or t = 'ab' from cl;
select id, g {{isnull|notnull|is null|is not null|is distinct from 1|is not distinct from null}} from cl;
select id, (g > 1) is {{|not}} {{true|false|unknown}} from cl;
select id, g {{|not}} between {{|symmetric|asymmetric}} {{1 and 2|2 and 1|null and 1}} from cl;
select id, t {{|not}} {{like|ilike|similar to}} {{'a%'|'b'|'a!%' escape '!'|'a%' escape ''}} from cl;
select id, t {{like|not ilike}} {{any|all}} (array['a%', '%b']) from cl;
select id, g {{=|<|<>}} {{any|some|all}} ({{a|select g from cm|'{1,null}'}}) from cl;
select id, {{g|(g)}} {{|not}} in ({{1, null|select g from cm|values (2)}}), (id, g) in (select id, g from cm) from cl;
select case {{g when 1|when g = 2}} then 'x' {{|else t}} end from cl;
select cast(id as text), id::numeric(4, 1), t::character varying(1), a::bigint array, double precision '1.5', t collate "C" from cl;
select a[2], a[2:], a[:2], a[1:1], array[[id, g], [1, 2]], array(select id from cm order by 1), exists (table cm), (select max(g) from cm) from cl;
select row(id, t), (id, t), (cl).t, (cl).*, public.cl.id from cl;
select {{nosuch.id|'a' collate nosuch}} from cl;
-- differs: released-form
select {{nosuch.cl.id|nosuch.cl.*|1::public.int4|1::int4(3)|'a'::text(2)|1 operator(nosuch.+) 1|1 collate "C"}} from cl;
select trim({{|both|leading|trailing}} 'a' from t), substring(t {{from 2|for 1|from 1 for 1}}), position('b' in t), overlay(t placing 'x' from 1 for 2) from cl;
select substr('\x6162'::bytea, {{-5|0|2}}{{|, 7|, 1}});
select {{count(*)|count(all g)|count(distinct g)|sum(g) filter (where id > 1)|string_agg(t, '' order by id desc)|mode() within group (order by g desc)}} from cl;
select length({{distinct t)|t order by id)|t) filter (where true)|t) over ()|t) within group (order by id)}} from cl;
select {{coalesce(distinct g, 1)|coalesce(g, 1 order by id)|coalesce(g, 1) filter (where false)|greatest(variadic a)|nullif(x => 1, y => 2)|pi(*)}} from cl;
select {{generate_series(1, 2) filter (where false)|generate_series(distinct 1, 2)|rank() filter (where false) over ()|count(distinct g) over ()|sum(g order by id) over ()}} from cl;

-- queries
select {{|all|distinct|distinct on (g)}} g from cl order by g nulls last;
select id from cl order by id {{|asc|desc|using >|using <|using =}};
select array_agg(id order by id using >) from cl;
select id, rank() over (order by id using >) from cl;
select g from cl order by g nulls last {{limit 1|limit all|offset 1|offset 1 row|limit 1 offset 2|fetch first row only|fetch next 1 rows with ties|offset 2 rows fetch first 2 rows only}};
{{values (1), (1), (2)|select g from cl union all select g from cm|(select g from cl)}} order by 1 nulls last fetch first row with ties;
select g from cl {{union|intersect|except}} {{|all|distinct}} (select g from cm order by g limit 1);
select g, count(*) from cl group by {{g|1|all g|distinct rollup (g), g|cube (g)|grouping sets (g, ())}} having count(*) > 1;
select id, sum(id) over w, sum(id) over (w order by id rows {{1 preceding|between current row and 1 following exclude no others|current row exclude current row}}) from cl window w as (partition by g);
select * from {{only cl|cl *|cl as x|cl x(i, j)|public.cl}};
select * from cl {{|inner|left|left outer|right outer|full outer}} join cm {{using (id)|using (id, g)|on cl.g = cm.g}};
select * from cl {{natural|natural full|cross}} join cm;
select j.*, cl.t from cl join cm using (id) as j;
select * from (cl join cm using (id)) as j(k, l);
select * from cl, {{lateral (select cl.id + 1) s|unnest(a) with ordinality u(v, n)|lateral generate_series(1, g) s|rows from (unnest(a), generate_series(1, 2)) with ordinality r}};
with w(k) as {{|materialized|not materialized}} (select id from cl) select * from w, w x where w.k = x.k + 3;
with recursive r(n) as (values (1) union select n + 1 from r where n < 3) table r;
select id from cl for {{update|no key update|share|key share}} {{|of cl|of nosuch}} {{|nowait|skip locked}};
select id into {{|table|temp|temporary table|unlogged}} cl_made from cl; select relpersistence = 'p' from pg_class where relname = 'cl_made'; drop table cl_made;

-- writes
with s as (select 7 as k) insert into cm (id, note) select k, 's' from s;
insert into cm values (1, default, default) on conflict {{(id)|on constraint cm_key|(id) where g > 0|(id) where nosuch > 0}} do update set note = cm.note || excluded.note where cm.g = 1 returning *;
with s as (select 1 as k) update only cm as m set (g, note) = ({{2, default|select 3, 'q'}}) from s where m.id = s.k returning *;
with s as (select 7 as k) delete from only cm as m using s where m.id = s.k returning *;
create table ci (id int generated always as identity (start with 5 increment by 5), n int generated by default as identity);
insert into ci {{default values|overriding system value values (1, 1)|overriding user value values (2, 2)|values (3, 3)}} returning *;
truncate {{|table only}} ci {{continue identity restrict|restart identity cascade}}; insert into ci default values returning *;
copy cm (id, g) from stdin with (format csv, force_null (g)) where id > 8;
8,8
9,""
\.
copy {{cm|cm (id)|(select note from cm)}} to stdout {{|with csv header|(delimiter ';', null 'none')}};

-- definitions
create unlogged table if not exists cd (x, y) as select id, t from cl {{|with data|with no data}}; table cd; drop table if exists cd restrict;
create table cd ({{a int primary key deferrable|a int, b int, primary key (a) include (b)|a int generated always as identity (sequence name cd_numbers)}}); select to_regclass('cd_numbers'); drop table cd;
create table cd (a int); create unique index cd_a on cd (a); alter table cd add primary key using index cd_a, alter a drop expression if exists; drop table cd;
create table cd (a int, b text check (b <> '') unique, c int, primary key (a)) with (fillfactor = 90);
insert into cd values (1, '10', 1);
alter table if exists only cd add column if not exists d int default 4, add e int, alter column b set data type varchar using b || '0';
alter table cd {{alter c set default 3|alter c drop default|alter c set not null|alter c add generated always as identity (start 4)|alter c drop identity if exists|alter c drop not null}};
alter table cd {{add constraint cd_c check (c > 0)|validate constraint cd_c|validate constraint nosuch|rename constraint cd_c to cd_k|drop constraint if exists cd_k cascade}};
alter table cd {{rename column d to f|drop column if exists e cascade|owner to admin|set schema public|alter nosuch set statistics 5|rename to ce}};
create unique index concurrently if not exists ce_i on only ce using btree (c desc nulls last, f asc) include (b) with (fillfactor = 90);
alter index {{ce_i add column z int|if exists ce_i rename to ce_j}};
table ce;
comment on {{table ce|column ce.a}} is {{null|'said'}}; select obj_description('ce'::regclass, 'pg_class'), col_description('ce'::regclass, 1);
create or replace {{|temp}} view cv (k) as select a from ce; table cv; drop view cv cascade;
create recursive view cv (n) as values (1) union all select n + 1 from cv where n < 3; table cv; drop view cv;
create {{|temp}} sequence if not exists cs as smallint increment by 2 minvalue 1 maxvalue 4 start with 3 cache 1 cycle; select nextval('cs'), nextval('cs'); drop sequence cs;
create sequence cs cache 5 maxvalue 7 cycle;
select nextval('cs'), nextval('cs'), currval('cs'), lastval(); select last_value, cache_size from pg_sequences where sequencename = 'cs';
discard sequences; select nextval('cs'), nextval('cs'); select nextval('cs'); drop sequence cs;
create table cl (id serial); select setval('cl_id_seq', 40); insert into cl default values; select lastval();
create table cm as select generate_series(1, 3); insert into cm values (4); select lastval(); drop table cm; select lastval(); drop table cl;
create sequence cs no minvalue no maxvalue no cycle owned by ce.a;
alter sequence if exists cs {{restart with 7|restart|owned by none}}; select nextval('cs');
create schema if not exists public;
create or replace procedure cp(k int) language sql begin atomic delete from ce where a = $1; end;
call cp(1);
drop procedure cp;
{{vacuum|vacuum (analyze, verbose)|analyze}} {{ce|nosuch}};

-- rights
create role cl_group;
create user cl_user with login nosuperuser createrole inherit nobypassrls nocreatedb connection limit 3 password 'T0psecret!' valid until '2999-01-01' in role cl_group;
alter {{user|role}} cl_user {{password null|set lock_timeout = 5|nocreaterole}};
alter role cl_group rename to cl_team;
{{revoke cl_team from|grant cl_team to}} cl_user {{|granted by admin}};
grant select, insert on table cl to cl_team;
select rolcanlogin, rolcreaterole, rolconnlimit, rolvaliduntil, rolconfig from pg_roles where rolname = 'cl_user';
alter table cl enable row level security, force row level security;
create policy cl_all on cl as permissive for all to cl_team using (g = 1) with check (g = 1);
create policy cl_some on cl as restrictive for select using (id > 1);
alter policy cl_all on cl {{to public using (g < 3) with check (g < 2)|rename to cl_most}};
set role cl_user;
select id from cl;
insert into cl values (9, 2);
reset role;
drop policy if exists cl_some on cl;
revoke all privileges on cl from cl_team;

-- sessions
{{begin|begin work|start transaction}} isolation level repeatable read, read only, not deferrable; show transaction_isolation; commit and chain; show transaction_read_only; {{end|abort|rollback work and no chain}};
set session characteristics as transaction read write;
begin;
set transaction isolation level read committed;
set constraints all deferred;
lock table only cl, cm in share mode nowait;
savepoint one; set local lock_timeout to 5; rollback to savepoint one; release savepoint one; show lock_timeout;
declare cc insensitive scroll cursor with hold for select id from cl order by id;
{{fetch|move}} {{next from|forward 2 in|prior|absolute 3|relative -1|first|last|backward all|all}} cc;
declare cb binary no scroll cursor without hold for select 'text';
fetch cb;
commit;
close cc;
prepare cq (int) as select t from cl where id = $1;
execute cq (2);
deallocate prepare cq;
discard plans;
do language plpgsql $$ begin if 1 < 2 then delete from cm where id = 9; else raise notice 'kept %', 9; end if; end $$;
table cm;
explain (costs off) select nosuch;
unlisten somebody;

drop table cl, cm, ci, ce;
drop sequence cs;
drop user cl_user;
drop role cl_team;
