-- Statements of one line are one transaction, which ROLLBACK takes back.

-- Both sides of a key, by each kind of write.
create table fp (id int primary key, code text unique, note text);
create table fc (id int primary key, p int references fp, code varchar(5) references fp (code), note text);
insert into fp values (1, 'a', ''), (2, 'b', ''), (3, 'c', ''), (4, null, '');
insert into fc values (1, 1, 'b', ''), (2, null, null, '');
insert into fc values {{(3, 9, 'a')|(3, 1, 'z')|(3, 1, 'a'), (4, 9, 'a')|(3, -1, 'a')}};
insert into fc select n + 10, n from generate_series(1, 5) n;
update fc set {{p = 9|code = 'z'|note = 'kept'|p = p}} {{where id = 1|where note is not null}};
{{delete from fp|update fp set id = id + 10|update fp set code = code || 'x'|update fp set id = id, note = 'n'}} where {{id = 1|id = 2|id = 3|id > 2|true}}; rollback;
insert into fc values (1, 2) on conflict (id) do {{nothing|update set p = 9|update set p = excluded.p - 1}};
insert into fc values (1, 9) on conflict do nothing;
insert into fp values ({{1|3}}) on conflict (id) do update set id = 30; rollback;
merge into fc using (values (1, {{3|9}}), (7, {{2|8}})) s (id, p) on fc.id = s.id when matched then update set p = s.p when not matched then insert values (s.id, s.p); table fc; rollback;
merge into fp using (values ({{1|3}})) s (id) on fp.id = s.id when matched then {{delete|update set id = 50}}; rollback;
with c as (insert into fc values (8, 8) returning p) insert into fp select p from c; with p as (delete from fp where id = 8) delete from fc where id = 8; rollback;
with gone as (delete from fp where id = 1 returning id) insert into fp select id + {{0|20}} from gone; rollback;
with c as (insert into fc values (8, 8) returning p) select * from c;
create view fv as select id, p as parent from fc;
{{insert into fv values (9, 9)|update fv set parent = 9|insert into fc values (9, 9) returning id}};
drop view fv;
prepare fk_add as insert into fc values ($1, $2);
execute fk_add({{20, 3|21, 9}});
deallocate fk_add;
select * from fc order by id;

-- TRUNCATE and DROP.
truncate {{fp|fc|fp, fc|fc, fp|fp cascade|fc cascade}}; select (select count(*) from fp), (select count(*) from fc); rollback;
{{drop table fp|drop table fp, fc|drop table fc, fp|drop table fc|alter table fp drop column code|alter table fp drop column note|alter table fc drop column p|alter table fp drop constraint fp_code_key}} {{restrict|cascade}}; select conname from pg_constraint where conname like 'fc%fkey'; rollback;
create unique index fp_both on fp (note, id);
alter table fc add constraint on_index foreign key (p, note) references fp (id, note) not valid;
drop index fp_both {{restrict|cascade}}; insert into fc values (30, 1, null, 'none'); rollback;
alter table fp add unique using index fp_both; insert into fc values (30, 1, null, {{'none'|''}}); rollback;
alter table fc validate constraint {{on_index|fc_p_fkey|none}};
update fc set code = 'a' where id = 1;
update fc set note = '';
alter table fc validate constraint on_index;
alter table fc rename constraint on_index to {{fc_p_fkey|fc_pkey_not|again}};
alter table fc alter constraint {{fc_p_fkey|fc_pkey|none}} deferrable initially deferred;
comment on constraint fc_p_fkey on fc is 'to the parent';
alter table fp rename to "F p";
alter table "F p" rename id to "the id";
select conname, contype, condeferrable, condeferred, convalidated, conindid::regclass, confrelid::regclass, confupdtype, confdeltype, confmatchtype, conkey, confkey, confdelsetcols, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint') from pg_constraint where conrelid = 'fc'::regclass and contype = 'f';
select relname, relhastriggers from pg_class where relname in ('fc', 'F p');
select constraint_name::text, unique_constraint_name::text, match_option::text, update_rule::text, delete_rule::text from information_schema.referential_constraints where constraint_name like 'fc%';
select constraint_name::text, constraint_type::text, is_deferrable::text, initially_deferred::text from information_schema.table_constraints where table_name = 'fc' and constraint_type <> 'CHECK';
select constraint_name::text, column_name::text, ordinal_position::int, position_in_unique_constraint::int from information_schema.key_column_usage where table_name = 'fc';
select constraint_name::text, table_name::text, column_name::text from information_schema.constraint_column_usage where constraint_name like 'fc%';
select constraint_name::text, table_name::text from information_schema.constraint_table_usage where constraint_name like 'fc%';
select refobjid::regclass::text, refobjsubid, deptype from pg_depend where classid = 'pg_constraint'::regclass and objid = (select oid from pg_constraint where conname = 'fc_p_fkey');
delete from "F p";
alter table fc alter {{p type bigint|p type int using p + 1|p type int using p + 50|p type text|p type numeric|code type text|code type int using 1}}; rollback;
alter table "F p" alter code type {{varchar(9)|text using upper(code)|int using 1 + "the id"}}; rollback;
alter table fc add extra int {{default 1|default 9|}} references "F p"; update fc set extra = 2; rollback;
alter table fc drop constraint fc_p_fkey, drop constraint if exists fc_pkey_not;
insert into fc values (40, 40);
alter table fc add foreign key (p) references "F p";
drop table fc, "F p";

-- What cannot be a key.
create table fp (id int primary key, a int, b int, late int unique deferrable, unique (a, b));
create unlogged table fu (id int primary key);
create table fn (id int);
create view fv as select 1 as id;
create table fc (x int references {{none|fv|fn|fu|fp (a)|fp (late)|fp (none)|fp (a, b)|fp match partial|fp on update set null (x)|fp on delete set null (y)|fp on delete cascade on delete cascade|fp not deferrable initially deferred}}, y int);
create table fc (x int, y int, foreign key {{(x, y) references fp|(none) references fp|(x, y) references fp (a, a)}});
create table fc (x int constraint same references fp, y int constraint same {{references fp|check (y > 0)}});
create table fc (x int, y int generated always as (x) stored references fp on {{update cascade|update set null|delete set null|delete set default}});
create unlogged table fc (x int references fp references fp, y int references fu, foreign key (y, x) references fp (b, a) match simple not valid);
select conname, pg_get_constraintdef(oid) from pg_constraint where conrelid = 'fc'::regclass;
drop view fv;
drop table fc, fp, fu, fn;

-- Actions, for one row and for many, with an index and without.
create table fp (a int, b text, primary key (a, b));
insert into fp select n, 'k' || n from generate_series(0, 5) n;
create table fc (id int primary key, a int default 0, b text default 'k0', twice int generated always as (id * 2) stored, foreign key (a, b) references fp on delete {{cascade|set null|set default|set null (b)|set default (a)|restrict|no action}}); {{create index on fc (b, a)|select 1}}; insert into fc select n, n % 4, 'k' || n % 4 from generate_series(1, 8) n; delete from fp where {{a = 1 and b = 'k1'|a > 1|a > 3|a < 2}}; table fc; rollback;
create table fc (id int primary key, a int default 0, b text default 'k0', foreign key (a, b) references fp on update {{cascade|set null|set default|restrict|no action}}); insert into fc select n, n % 4, 'k' || n % 4 from generate_series(1, 8) n; update fp set {{a = a + 10|b = 'x' || b|a = a}} where {{a = 1 and b = 'k1'|a > 1|a > 3|a < 2}}; table fc; rollback;
create table fc (a int {{not null|check (a is not null)}}, b text, foreign key (a, b) references fp on delete set null); insert into fc values (1, 'k1'); delete from fp; rollback;
create table fc (a int, b text, foreign key (a, b) references fp match {{simple|full}} {{not deferrable|initially deferred}}); insert into fc values {{(1, null)|(null, null)|(9, null), (1, 'k1')}}; {{select 1|delete from fc}}; set constraints all immediate; select pg_get_constraintdef(oid) from pg_constraint where conrelid = 'fc'::regclass; rollback;
create table fc (a int, b text, foreign key (a, b) references fp match full on update cascade on delete set default (b, a) deferrable);
select pg_get_constraintdef(oid), confdelsetcols from pg_constraint where conrelid = 'fc'::regclass;
drop table fc, fp;

-- NO ACTION takes another parent in place of the old one, RESTRICT does not.
create table fp (id int primary key);
insert into fp values (1), (2), (3);
create table fc (p int references fp on update {{no action|restrict|cascade}}); insert into fc values (1), ({{2|3}}); update fp set id = id - 1; table fc; rollback;
drop table fp;

-- A table that refers to itself, a chain, and a circle.
create table ft (id int primary key, up int references ft on delete cascade on update cascade);
insert into ft values (2, 1), (1, 1), (3, 2), (4, 2), (5, null);
insert into ft select n, n - 1 from generate_series(6, 300) n;
update ft set id = id + 1000 where id < 3;
delete from ft where id = 6 returning id;
table ft;
delete from ft where id = 1001;
table ft;
truncate ft;
drop table ft;
create table fa (id int primary key, b int);
create table fb (id int primary key, a int not null references fa on delete cascade deferrable);
alter table fa add foreign key (b) references fb on delete cascade initially deferred;
begin; insert into fa values (1, 1), (2, 1), (3, null); insert into fb values (1, 1); commit;
create table fd (a int references fa on delete cascade, b int references fb on delete {{restrict|no action}}); insert into fd values (1, 1); delete from fa where id = 1; table fa; table fb; rollback;

-- Deferred checks.
insert into fa values (4, 9);
begin;
insert into fa values (4, 9);
commit;
insert into fa values (4, 9); {{update fa set b = 1 where id = 4|delete from fa where id = 4|update fa set id = 5 where id = 4|insert into fb values (9, 4)}}; set constraints {{all|fa_b_fkey|public.fa_b_fkey|fb_a_fkey}} immediate; rollback;
{{set constraints all deferred|set constraints fb_a_fkey deferred|select 1}}; insert into fb values (7, 7); insert into fa values (7, 7); set constraints all immediate; rollback;
begin; savepoint s; insert into fa values (4, 9); rollback to s; commit;
begin; savepoint s; set constraints all deferred; rollback to s; insert into fb values (7, 7);
rollback;
begin;
insert into fa values (4, 9);
savepoint s;
insert into fb values (9, 4);
set constraints all immediate;
rollback to s;
commit;
insert into fa values (4, 9); {{alter table fa add c int|truncate fa, fb|drop table fa cascade|alter table fb add c int}}; rollback;
alter table fb drop constraint fb_a_fkey, add constraint fb_a_fkey foreign key (a) references fa on update restrict initially deferred;
delete from fa where id = 1; {{insert into fa values (1, null)|delete from fb|select 1}}; set constraints all immediate; rollback;
update fa set id = 8 where id = 1; rollback;
alter table fb alter constraint fb_a_fkey not deferrable;
set constraints fb_a_fkey {{deferred|immediate}}; rollback;
table fa;
drop table fa, fb;

-- Types that differ.
create table fp (k {{int|bigint|numeric|float8|real}} primary key); create table fc (k {{smallint|bigint|numeric|real|float8|text}} references fp on delete cascade on update cascade); insert into fp values (1), (2), (3); insert into fc values ('1'), ('2'), ('3'); update fp set k = 7 where k = 1; delete from fp where k < 4; table fc; rollback;
create table fp (k {{text|varchar(4)|char(4)}} primary key); create table fc (k {{text|varchar(6)|char(2)|char(6)}} references fp on delete cascade); insert into fp values ('a'), ('b'), ('c'); insert into fc values ('a'), ('b'), ({{'c'|'c '}}); delete from fp where k {{= 'c'|> 'a'}}; select k::text from fc; rollback;
create table fp (k {{date|timestamp|timestamptz}} primary key); create table fc (k {{date|timestamp|timestamptz}} references fp on delete cascade); insert into fp values ('2020-01-01'), ('2020-01-02'); insert into fc values ('2020-01-01'), ('2020-01-02 {{00|10}}:00'); delete from fp; table fc; rollback;
create table fp (k numeric primary key); create table fc (k numeric references fp on update cascade); insert into fp values (1.0); insert into fc values (1); update fp set k = 1.00; table fc; rollback;

-- Types of users, other schemas and temporary tables.
create type fk_mood as enum ('sad', 'ok', 'glad'); create table fp (k fk_mood primary key); create table fc (k fk_mood references fp on delete cascade on update cascade); insert into fp values ('sad'), ('ok'); insert into fc values ('sad'), ({{'ok'|'glad'}}); update fp set k = 'glad' where k = 'ok'; delete from fp {{where k = 'sad'|}}; select k::text from fc; rollback;
create domain fk_id as int check (value > 0); create table fp (k {{int|fk_id}} primary key); create table fc (k {{int|fk_id}} references fp on update cascade); insert into fp values (1), (2); insert into fc values (1), (2); update fp set k = k {{+ 5|- 5}}; table fc; rollback;
create schema fk_other; create table fk_other.fp (k int primary key); create table fp (k int references fk_other.fp on delete cascade); insert into fk_other.fp values (1); insert into fp values (1); {{select 1|set local search_path = fk_other|alter schema fk_other rename to fk_new|drop schema fk_other cascade}}; select pg_get_constraintdef(oid) from pg_constraint where conname = 'fp_k_fkey'; delete from fp; table public.fp; rollback;
create {{temp|}} table fp (k int primary key); create {{temp|}} table fc (k int references fp on delete cascade); insert into fp values (1); insert into fc values (1); delete from fp; table fc; rollback;
create table fp (k int not null); create unique index on fp {{(k) where k > 0|((k + 0))|(k desc)}}; create table fc (k int references fp (k)); insert into fp values (1); insert into fc values (1); rollback;

-- Switched off.
create table fp (id int primary key);
create table fc (p int references fp on delete cascade);
insert into fp values (1);
insert into fc values (1);
set local session_replication_role = {{replica|local}}; delete from fp; table fc; insert into fc values (9); rollback;
alter table {{fp|fc}} disable trigger all; {{select 1|alter table fc enable trigger all}}; {{delete from fp|insert into fc values (9)}}; table fc; rollback;
drop table fp, fc;

-- Triggers and functions.
create table fp (id int primary key, n int default 0);
create table fc (id int primary key, p int references fp on delete cascade on update cascade deferrable);
create table fl (what text);
insert into fp values (1), (2), (3);
insert into fc values (1, 1), (2, 1), (3, 2);
create function fk_log() returns trigger language plpgsql as $$ begin insert into fl values (tg_op || old.id); return coalesce(new, old); end $$;
create function fk_shift() returns trigger language plpgsql as $$ begin if tg_table_name = 'fc' then new.p = new.p + 2; else new.id = new.id + 10; end if; return new; end $$;
create function fk_count() returns trigger language plpgsql as $$ begin update fp set n = n + 1 where id = coalesce(new.p, old.p); return null; end $$;
create function fk_parent() returns trigger language plpgsql as $$ begin insert into fp values (new.p) on conflict do nothing; return new; end $$;
create trigger t {{before|after}} update or delete on {{fc|fp}} for each row execute function fk_log(); {{delete from fp|delete from fp where id = 1|update fp set id = id + 5}}; table fl; table fc; rollback;
create trigger t before insert or update on fc for each row execute function fk_shift(); {{insert into fc values (9, 1)|insert into fc values (9, 2)|update fc set id = id|update fc set id = id where id = 1}}; table fc; rollback;
create trigger t before update on fp for each row execute function fk_shift(); update fp set n = 1; table fc; rollback;
create trigger t after insert or delete on fc for each row execute function fk_count(); {{insert into fc values (8, 3), (9, 3)|delete from fp where id < 3}}; table fp; rollback;
create trigger t {{before|after}} insert on fc for each row execute function fk_parent(); {{select 1|set constraints all deferred}}; insert into fc values (9, 9); set constraints all immediate; rollback;
create trigger t after delete on fc for each row execute function fk_log(); alter table fc disable trigger {{all|user}}; delete from fp where id = 1; table fl; insert into fc values (9, 9); rollback;
do $$ begin insert into fc values (9, 9); exception when foreign_key_violation then insert into fl values ('caught'); end $$; table fl; table fc; rollback;
set constraints all deferred; do $$ begin insert into fc values (9, 9); raise exception 'no'; exception when others then null; end $$; alter table fc add x int; rollback;
create function fk_drop(k int) returns int language sql as $$ delete from fp where id = k returning id $$; {{select fk_drop(id) from fp|insert into fc select 10 + id, fk_drop(id) from fp where id = 1}}; table fc; rollback;
drop table fp, fc, fl;
drop function fk_log, fk_shift, fk_count, fk_parent;

-- a new key checks every distinct value
create table fk_known (a bigint, b text, primary key (a, b), unique (a));
create table fk_many (a bigint, b text);
insert into fk_known select i * 1000000007::bigint, repeat('x', i) from generate_series(0, 39) i;
insert into fk_many select a, b from fk_known, generate_series(1, 30);
begin; {{|insert into fk_many values (1, '');|insert into fk_many values (0, 'x');|insert into fk_many values (null, 'y');}} alter table fk_many add foreign key {{(a) references fk_known (a)|(b, a) references fk_known (b, a) match full}}; rollback;
drop table fk_many, fk_known;
