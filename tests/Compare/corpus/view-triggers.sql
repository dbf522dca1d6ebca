-- Triggers on views: INSTEAD OF for rows, BEFORE and AFTER for statements.
create schema vt;
set search_path = vt;
create table item (id int primary key, name text not null, kind int);
create table kind (id int primary key, word text);
create table said (n serial primary key, what text);
insert into kind values (1, 'one'), (2, 'two');
create view full_item as select i.id, i.name, k.word, length(i.name) as letters from item i left join kind k on k.id = i.kind;
create function say() returns trigger language plpgsql as $$ begin insert into said (what) values (concat_ws(' ', tg_name, tg_when, tg_level, tg_op, tg_table_name, old, new)); return coalesce(new, old); end $$;
create function pass() returns trigger language plpgsql as $$ begin if tg_op = 'DELETE' then delete from item where id = old.id and id <> 2; if not found then return null; end if; old.name := 'unseen'; return old; end if; if new.name = 'skip' then return null; end if; new.name := upper(new.name); new.letters := length(new.name); if tg_op = 'INSERT' then insert into item values (new.id, new.name, (select id from kind where word = new.word)); else update item set id = new.id, name = new.name, kind = (select id from kind where word = new.word) where id = old.id; end if; return new; end $$;

-- what a view cannot have
create trigger bad {{before insert on full_item for each row|after truncate on full_item|instead of insert on full_item|instead of insert on full_item for each row when (true)|instead of update of name on full_item for each row|after insert on full_item referencing new table n|after update of gone on full_item}} execute function say();
create constraint trigger bad after insert on full_item for each row execute function say();

create view short_item as select id as n, name, word from full_item where letters < 4 with check option;
insert into {{full_item|short_item}} values (1, 'a');
create trigger a_pass instead of insert or update on full_item for each row execute function pass();
create trigger a_pass instead of insert on full_item for each row execute function pass();
create trigger b_say instead of update on full_item for each row execute function say();
create trigger first before insert or update of name or delete on full_item execute function say();
create trigger last after insert or update or delete on full_item for each statement when (1 < 2) execute function say();
create view fenced with (security_barrier) as select id, name from full_item where id > 1;
select table_name, is_updatable, is_insertable_into, is_trigger_updatable, is_trigger_deletable, is_trigger_insertable_into from information_schema.views where table_schema = 'vt' order by 1;
select pg_relation_is_updatable('{{full_item|short_item}}', {{true|false}}), pg_column_is_updatable('full_item', 1::smallint, true);

insert into full_item values (1, 'ann', 'one'), (9, 'skip', null), (2, 'bo', default) returning *;
insert into full_item (name, id) select 'n' || g, g from generate_series(3, 4) g on conflict do nothing;
insert into full_item (id, name) values (1, 'twice');
insert into full_item (id, name) values (1, 'x') on conflict (id) do update set name = 'y';
delete from full_item;
update full_item set word = 'two' where id = 2 returning id, name, word, (select word from kind where word <> full_item.word);
update full_item f set name = f.name || k.word from kind k where k.id = f.id and k.id = {{1|2}} returning f.name, f.letters, k.word, (select count(*) from kind where id < f.letters - 4);
update full_item set (name, word) = (select 'sub', 'one'), letters = default where letters = 2 and id in (select 3);
update full_item set name = 'skip';
update full_item set id = id + 10 where false;
create trigger c_pass instead of delete on full_item for each row execute function pass();
with gone as (delete from full_item using kind where full_item.id in (2, 4) and kind.id = 1 returning full_item.*, kind.word as other) select * from gone;
select * from full_item order by id;
select what from said order by n;

-- through other views
insert into short_item values (5, 'eve') returning *;
insert into short_item values (6, 'long name');
update short_item set name = 'z' where n in (1, 5) returning *;
update short_item set name = 'too long' where n = 5;
delete from short_item where n = 3 returning name;
update fenced set name = 'f' where id = 2;
select * from item order by id;

begin;
declare c cursor for select * from full_item;
delete from full_item where current of c;
rollback;
begin read only;
delete from full_item;
rollback;
prepare put(int) as insert into full_item (id, name) values ($1, 'p') returning name;
execute put(20);
drop trigger a_pass on full_item;
execute put(21);
deallocate put;

-- definitions
alter view full_item rename column name to title;
alter view full_item rename to items;
alter trigger last on items rename to latest;
comment on trigger latest on items is 'the last one';
create or replace view items as select i.id, i.name as title, k.word, length(i.name) as letters, 1 as more from item i left join kind k on k.id = i.kind;
select tgname, tgtype, tgattr, case when tgqual is null then pg_get_triggerdef(oid) end, obj_description(oid, 'pg_trigger') from pg_trigger where tgrelid = 'items'::regclass order by 1;
select trigger_name, event_manipulation, event_object_table, action_timing, action_orientation from information_schema.triggers where trigger_schema = 'vt' order by 1, 2;
select relhastriggers from pg_class where oid in ('items'::regclass, 'fenced'::regclass) order by 1;
drop trigger {{|if exists}} nothing on items;
drop function say();
drop function say() cascade;
select tgname from pg_trigger where tgrelid = 'items'::regclass;
drop view items cascade;
drop function pass();
drop schema vt cascade;
reset search_path;
