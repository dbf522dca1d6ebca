-- Partial and expression indexes, and what migrations say around indexes.
create table pi_users (id int primary key, email varchar(80), status varchar(10), n int, price numeric, ok boolean, data jsonb, tags text[], deleted_at timestamptz);
insert into pi_users values (1, 'Ann@x', 'new', 5, 1.5, true, '{"k": "1", "t": "num"}', '{a}', null), (2, 'ann@X', 'old', 7, 2, false, '{"k": "x", "t": "word"}', '{b}', '2020-01-01 00:00+00');
create unique index on pi_users (lower(email));
create unique index pi_mail on pi_users (lower(email)) where deleted_at is null;
insert into pi_users (id, email) values (3, 'ANN@x');
insert into pi_users (id, email, deleted_at) values (3, 'ANN@x', '2021-01-01 00:00+00');
update pi_users set deleted_at = null where id = 3;
update pi_users set deleted_at = null where id > 1;
update pi_users set deleted_at = '2022-01-01 00:00+00' where id = 1;
update pi_users set deleted_at = null where id = 3;
select id from pi_users where lower(email) = 'ann@x' {{|and deleted_at is null|and deleted_at is not null|and (deleted_at is null or n = 5)}} order by id;

-- arbiters
insert into pi_users (id, email) values (4, 'ann@x') on conflict {{(lower(email))|(email) where deleted_at is null|(lower(email)) where n > 0|(nope)}} do nothing;
insert into pi_users (id, email) values (4, 'ann@x') on conflict {{|(lower(email)) where deleted_at is null|(lower(email::text)) where n > 0 and deleted_at is null}} do nothing;
insert into pi_users as u (id, email, n) values (4, 'aNN@x', 9) on conflict (lower(email)) where deleted_at is null do update set n = excluded.n, email = 'bob@x' returning id, email, n;
insert into pi_users (id, email) values (4, 'BOB@x');
insert into pi_users (id, email) values (3, 'free@x') on conflict (lower(email)) where deleted_at is null do nothing;
merge into pi_users u using (values (5, 'Bob@X')) s (id, email) on u.id = s.id when not matched then insert (id, email) values (s.id, s.email);
merge into pi_users u using (values (3, 'Cy@X')) s (id, email) on u.id = s.id when matched then update set email = s.email;
select id from pi_users where lower(email) = 'cy@x' and deleted_at is null;

-- no key is computed outside of the predicate
create index on pi_users (((data ->> 'k')::int));
create index on pi_users (((data ->> 'k')::int)) where data ->> 't' = 'num';
insert into pi_users (id, data) values (6, '{"k": "y", "t": "num"}');
insert into pi_users (id, data) values (6, '{"k": "y", "t": "word"}');

-- what is refused
create index on pi_users ({{(random())|(now())|(deleted_at::date)|((select 1))|(count(*))|(nope + 1)|(generate_series(1, n))|n collate "C"}});
create index on pi_users (n) where {{n|deleted_at > now()|n in (select 1)|sum(n) > 0}};
create unique index on pi_users using {{gin|gist|brin|nope}} (n);
alter table pi_users add unique using index pi_mail;
alter table pi_users add unique (lower(email));

-- definitions and generated names
create index on pi_users ({{(n + 1)|(n * (n - 2)), n|upper(email), upper(status)|coalesce(status, '')|(email || status) desc|abs(n) nulls first|n desc nulls last|(data ->> 'k')|(n::text)|(tags[1])}});
create index on pi_users (n) where {{ok|not ok|ok = true|ok is not true|status = 'new'|status in ('a', 'b')|status <> 'x' and (n > 0 or price >= 1.5)|n in (1, 2)|n between 1 and 9|price > 0|email like 'a%'|n > -1}};
create index on pi_users (email varchar_pattern_ops, status collate "C" text_ops) include (n);
create index concurrently on pi_users using {{hash (email)|brin (deleted_at)|gin (data jsonb_path_ops)|gin (tags)|gin (to_tsvector('simple', email))|btree (data)}};
select indexname, indexdef from pg_indexes where tablename = 'pi_users' order by indexname collate "C";
select c.relname, a.amname, indnatts, indnkeyatts, indkey::text, indoption::text, pg_get_expr(indexprs, indrelid), pg_get_expr(indpred, indrelid),
    substring(pg_get_indexdef(indexrelid, 0, true) from 'USING.*'), pg_get_indexdef(indexrelid, 1, true)
    from pg_index join pg_class c on c.oid = indexrelid join pg_am a on a.oid = c.relam where indrelid = 'pi_users'::regclass order by 1;
select attname, format_type(atttypid, null) from pg_attribute where attrelid in ('pi_users_upper_upper1_idx'::regclass, 'pi_users_expr_n_idx'::regclass) order by 1;
create table pi_like (first int, like pi_users including indexes);
select indexname, indexdef from pg_indexes where tablename = 'pi_like' order by indexname collate "C";
drop table pi_like;

-- the table changes behind them
alter table pi_users add column extra int default 3, add column more text;
alter table pi_users rename column email to mail;
alter table pi_users alter column mail type text, alter column n type numeric;
alter table pi_users drop column status, drop column ok;
alter index pi_users_tags_idx rename to pi_tags;
comment on index pi_tags is 'kept';
select obj_description('pi_tags'::regclass, 'pg_class');
drop index pi_users_data_idx;
select indexname from pg_indexes where tablename = 'pi_users' order by indexname collate "C";
select pg_get_indexdef('pi_mail'::regclass);
select attnum, attname from pg_attribute where attrelid = 'pi_users'::regclass and attnum > 0 and not attisdropped order by 1;
select * from pi_users order by id;
insert into pi_users (id, mail) values (7, 'CY@x');
begin;
drop index pi_mail;
insert into pi_users (id, mail) values (7, 'CY@x');
alter table pi_users add column last int;
select id, last from pi_users order by id;
rollback;
insert into pi_users (id, mail) values (7, 'CY@x');
truncate pi_users;
insert into pi_users (id, mail) values (7, 'CY@x');
drop table pi_users;

-- NULLS NOT DISTINCT counts within the predicate only; a generated column can be read
create table pi_nulls (a int, live boolean, twice int generated always as (a * 2) stored);
insert into pi_nulls values (null, false), (null, false), (1, false), (1, false), (null, true);
create unique index on pi_nulls (a) nulls not distinct where live;
create unique index on pi_nulls ((twice % 10)) where live;
insert into pi_nulls values ({{null, false|null, true|1, true|1, null|6, true}});
insert into pi_nulls values (null, {{true|false}}) on conflict (a) where live do nothing;
select a, live, count(*) from pi_nulls group by 1, 2;
drop table pi_nulls;

-- a literal keeps the meaning that it had when the index was made
create table pi_times (id int primary key, k int, at timestamptz);
set timezone = 'Asia/Tokyo';
create unique index pi_late on pi_times (k) where at >= '2020-01-01 09:00';
set timezone = 'UTC';
insert into pi_times values (1, 1, '2020-01-01 00:00'), (2, 1, '2019-12-31 23:59');
insert into pi_times values (3, 1, '2020-01-01 01:00');
select pg_get_indexdef('pi_late'::regclass);
reset timezone;
drop table pi_times;

-- calls with a syntax of their own, and types of users
create type pi_state as enum ('new', 'old');
create table pi_forms (id int primary key, at timestamp, s text, state pi_state);
create unique index on pi_forms (date(at), extract(hour from at), substring(s from 1 for 2), trim(s), cast(id / 10 as text)) where state = 'new';
create index on pi_forms (coalesce(state, 'old'));
insert into pi_forms values (1, '2020-01-01 10:00', 'abc', 'new');
alter type pi_state rename value 'new' to 'fresh';
insert into pi_forms values (2, '2020-01-01 10:30', ' abc', 'fresh'), (3, '2020-01-01 10:30', 'abc', 'old');
insert into pi_forms values (4, '2020-01-01 10:30', 'abc', 'fresh');
select id from pi_forms where date(at) = '2020-01-01' and state = 'fresh' order by id;
drop type pi_state cascade;
update pi_forms set s = 'x';
select indexname from pg_indexes where tablename = 'pi_forms';

-- functions of users
create function pi_key(t text) returns text language sql immutable as 'select lower(t)';
create function pi_moving(t text) returns text language plpgsql stable as 'begin return t; end';
update pi_forms set s = 'K' || id;
create index on pi_forms (pi_moving(s));
create unique index pi_keyed on pi_forms (pi_key(s));
insert into pi_forms (id, s) values (4, 'k1');
insert into pi_forms (id, s) values (4, 'k1') on conflict (pi_key(s)) do update set at = null returning id;
alter function pi_key rename to pi_named;
select pg_get_indexdef('pi_keyed'::regclass);
create or replace function pi_named(t text) returns text language sql immutable as 'select upper(t)';
-- twice, since PostgreSQL's session has the old body inlined the first time
reindex index pi_keyed;
reindex table pi_forms;
select id from pi_forms where pi_named(s) = 'K2';
insert into pi_forms (id, s) values (4, 'k2');
drop function pi_named;
drop function pi_named, pi_moving cascade;
insert into pi_forms (id, s) values (4, 'k2');
drop table pi_forms;

-- answers are the same whether an index serves or not
create table pi_rows (id int primary key, a int, b int, s text);
insert into pi_rows select i, nullif(i % 20, 0), nullif(i % 7, 0), 'V' || i % 50 from generate_series(1, 600) i;
create index on pi_rows (b) where a > 10;
create index on pi_rows (b desc) where a in (1, 2, 3) or s = 'V7';
create index on pi_rows (lower(s), a) where b is not null;
create index on pi_rows ((a + b));
create index on pi_rows (b) where a <> 5;
select count(*), sum(id) from pi_rows where {{b = 3|b < 3|b is null|lower(s) = 'v7'|a + b in (4, 9)}} and {{a > 10|a >= 10|a = 11|10 < a|not a <= 9|a in (2, 3)|a in (3, 4)|a < 5|a <= 5|a <> 6|s = 'V7'|(a = 1 or a > 15)|a is null}};
select a + b from pi_rows where a + b > 22 order by a + b desc limit 5;
select count(*), count(r.id) from generate_series(0, 8) g left join pi_rows r on r.b = g and r.a > {{9|12}};
select count(*) from (values ('v1'), ('v7')) v (s) join pi_rows r on lower(r.s) = v.s {{|and r.b > 2}};
drop table pi_rows;

create table pi_late (id int primary key, a int); insert into pi_late select g, g % 5 from generate_series(1, 40) g;
alter table pi_late add s text not null default 'Old', add n numeric(5, 2) default 1.005, add z int;
create {{|unique}} index concurrently on pi_late {{(s, id)|(lower(s), id)|(id) where a = 1 and s = 'Old'}};
update pi_late set z = id where a = 2; insert into pi_late (id, s) values (41, 'New');
select count(*), sum(n), sum(z) from pi_late where {{s = 'Old'|lower(s) = 'old'|a = 1 and s = 'Old'|n is null}};
create unique index concurrently pi_late_half on pi_late ((id / 2));
select indisvalid from pg_index where indexrelid = 'pi_late_half'::regclass;
drop index concurrently pi_late_half;
drop table pi_late;
