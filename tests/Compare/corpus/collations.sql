-- Collations of ICU: expressions, columns, domains, indexes and catalogs.
create table co_words (id int primary key, plain text, ru text collate "ru-x-icu", en varchar(20) collate "en-US-x-icu");
insert into co_words select n, w, w, w from unnest(array['ёж', 'Ель', 'яма', 'Яма', 'еж', 'apple', 'Banana', 'éclair', 'Zoo', '_x', '10', '9', '', null])
    with ordinality as t(w, n);
select id from co_words order by {{plain|ru|en|ru desc|plain collate "ru-x-icu"|ru collate "C"|ru || 'a'|substr(en collate "C", 2)|coalesce(ru, 'z')}} nulls last, id;
select id from co_words where {{ru < 'ж'|en >= 'b'|plain < 'b' collate "en-x-icu"|ru between 'е' and 'ё'|ru > plain|ru = 'еж'|ru like 'е%'|en in ('Zoo', '9')}} order by id;
select id from co_words where {{ru < en|ru collate "C" < en collate "en-x-icu"|ru < en collate "C"}} order by id;
select min(ru), max(ru), min(en), max(en), min(plain), greatest(min(en), 'a'), least(max(ru), 'Я') from co_words where id <> 13;
select string_agg(ru, ',' order by ru), array_agg(distinct en) from co_words where ru is not null;
select id, rank() over (order by ru) from co_words where ru is not null order by id;
select {{distinct|distinct on (ru)}} ru from co_words where ru is not null order by ru limit 9;
select ru, count(*) from co_words where ru is not null group by ru order by ru;
select w from (select ru as w from co_words union select 'ё') t where w is not null order by w;
select ru from co_words where id < 6 union all select 'Ё' order by 1;
with t as (select en from co_words) select * from t where en > 'a' order by en;
select 'a'::text collate {{"en-x-icu"|"xx-nowhere"}};
select 'a' collate "en-x-icu" < 'B', 'a' < 'B', 'a' collate "POSIX" < 'B', 'a' collate "default" < 'B';

-- Indexes
create index co_ru on co_words (ru);
create index co_plain on co_words (plain collate "en-x-icu");
create unique index co_en on co_words (en desc);
create index co_lower on co_words ((ru || 'x'));
select ru from co_words where ru {{>|<=|=}} 'ёж' order by ru;
select ru from co_words where ru collate "C" > 'еж' order by id;
select ru from co_words where ru like 'Я%';
select plain from co_words where plain {{collate "en-x-icu"|}} < 'b' order by id;
select en from co_words where en is not null order by en {{asc|desc}} limit 4;
select min(ru), max(ru) from co_words;
insert into co_words (id, en) values (20, {{'Zoo'|'zoo'}});
select indexdef from pg_indexes where tablename = 'co_words' order by 1;
alter table co_words alter plain type text collate "ru-x-icu";
drop index co_lower;
alter table co_words alter ru type text;
select id from co_words where ru > 'е' order by {{plain|ru}}, id;

create table co_keys (k text collate "en-x-icu" primary key);
insert into co_keys values ('b'), ('A'), ('a'), ('B');
select k from co_keys {{|where k > 'a'}} order by k;
select max(k) from co_keys;

-- What takes its collation from a column
create domain co_name as text collate "ru-x-icu";
create table co_named (id int primary key, n co_name, c text collate "C", p text collate "POSIX", check (n < 'я'));
insert into co_named values (1, 'ёж'), (2, 'Жук'), (3, 'еда');
insert into co_named values (4, 'Яма');
create view co_view as select n, n collate "C" as c from co_named;
create table co_copy as select n from co_named;
create table co_like (like co_named);
select n from {{co_named|co_view|co_copy}} order by n;
select c from co_view order by c;
select attrelid::regclass::text, attname, collname from pg_attribute join pg_collation c on c.oid = attcollation
    where attrelid::regclass::text in ('co_named', 'co_copy', 'co_like') and attnum > 0 order by 1, 2;
select column_name, collation_name from information_schema.columns where table_name = 'co_words' order by 1;
select collname, collprovider, colliculocale from pg_collation where collname in ('ru-x-icu', 'en-US-x-icu') order by 1;
create table co_wrong (a int collate "ru-x-icu");
drop view co_view;
drop table co_words, co_keys, co_named, co_copy, co_like;
drop domain co_name;
begin;
-- differs: not-supported
create collation co_mine from "C";
rollback;

-- Variables, rows, casts and the operators for patterns
create domain co_word as text collate "ru-x-icu";
create table co_two (id int primary key, n text collate "ru-x-icu", seen text);
insert into co_two values (1, 'Б'), (2, 'а');
create function co_note() returns trigger language plpgsql as $$ begin new.seen := new.n < 'а'; return new; end $$;
create trigger co_note before insert on co_two for each row when (new.n > 'а') execute function co_note();
insert into co_two values (3, 'Б') returning seen;
create function co_all() returns setof co_two language sql as 'table co_two';
create function co_tests() returns text language plpgsql as $$
declare found record; whole co_two; part co_two.n%type := 'Б'; word co_word := 'Б'; plain text := 'Б';
begin
    select n into found from co_two where id = 1;
    select * into whole from co_two where id = 1;
    return concat(found.n < 'а', whole.n < 'а', part < 'а', word < 'а', plain < 'а', (select count(*) from co_two where n = part));
end $$;
select co_tests();
select id from co_all() order by n, id;
select id from co_two t order by {{(n, id)|(t).n, id|n using ~>~, id|(n || '')::co_word, id}};
select array_agg(id order by {{(n, id)|n using ~<~, id}}) from co_two;
select 'Б'::co_word < 'а'::co_word, pg_typeof('Б'::co_word);
create table co_parted (n text collate "ru-x-icu") partition by range (n collate "C");
select pg_get_partkeydef('co_parted'::regclass);
drop table co_two, co_parted cascade;
drop function co_note, co_tests;
drop domain co_word;
