-- Triggers: when they fire, what they see, and what they may change.
create table tg_t (id int primary key, name text not null, n int default 0 check (n >= 0), twice int generated always as (n * 2) stored);
create table tg_log (at serial primary key, line text);
create function tg_note() returns trigger language plpgsql as $$
begin
  insert into tg_log (line) values (concat_ws(' ', tg_name, tg_when, tg_level, tg_op, tg_table_schema, tg_table_name, tg_relid::regclass, tg_nargs, tg_argv[0], old.id, new.id));
  return coalesce(new, old);
end $$;
create function tg_lines() returns setof text language sql as 'with gone as (delete from tg_log returning *) select line from gone order by at';
create trigger b_row before insert or update or delete on tg_t for each row execute function tg_note('x', 2);
create trigger a_row after insert or update or delete on tg_t for row execute procedure tg_note();
create trigger b_all before insert or update or delete or truncate on tg_t execute function tg_note();
create trigger a_all after insert or update or delete or truncate on tg_t for each statement execute function tg_note();
insert into tg_t values (1, 'a'), (2, 'b');
select tg_lines();
update tg_t set n = 1 where id {{= 1|> 1|= 9}} returning *;
select tg_lines();
insert into tg_t values (2, 'c'), (3, 'c') on conflict (id) do {{nothing|update set name = excluded.name}} returning *;
select tg_lines();
with gone as (delete from tg_t where id = 3 returning id) insert into tg_t select id + 1, 'd' from gone;
select * from tg_lines() order by 1;
merge into tg_t t using (values (1), (5)) s(id) on t.id = s.id when matched then update set n = 5 when not matched then insert values (s.id, 'm');
select * from tg_lines() order by 1;
delete from tg_t where id {{= 5|>= 4}} returning *;
truncate tg_t;
select tg_lines();
alter table tg_t disable trigger user;
alter table tg_t enable replica trigger a_row, enable always trigger a_all, enable trigger b_row;
insert into tg_t values (1, 'a');
set session_replication_role = replica;
insert into tg_t values (2, 'b');
reset session_replication_role;
select tg_lines();
select tgname, tgtype, tgenabled, tgnargs, tgargs, tgfoid::regproc::text, pg_get_triggerdef(oid), pg_get_triggerdef(oid, true) from pg_trigger where tgrelid = 'tg_t'::regclass order by 1;
select trigger_name, event_manipulation, action_order, action_statement, action_orientation, action_timing from information_schema.triggers where event_object_table = 'tg_t' order by 1, 2;
select relhastriggers from pg_class where relname = 'tg_t';
alter table tg_t disable trigger all;
alter table tg_t enable trigger all;
alter table tg_t disable trigger all;

-- BEFORE changes the row, or leaves it out
create function tg_fix() returns trigger language plpgsql as $$
begin
  if tg_op = 'DELETE' then return case when old.n < 5 then old end; end if;
  if new.name = 'skip' then return null; end if;
  new.name := coalesce(upper(new.name), 'NONE'); new.n := new.n + 1;
  return new;
end $$;
create trigger fix before insert or update or delete on tg_t for each row execute function tg_fix();
insert into tg_t values (3, null, 5), (4, 'skip', 0), (5, 'e', -1) returning *;
insert into tg_t values (6, 'f', -2);
update tg_t set name = {{null|'skip'}} where id {{= 1|< 2}} returning *;
update tg_t set id = id + 10 where id = 2 returning *;
insert into tg_t values (1, 'again') on conflict (id) do update set name = excluded.name || '!' returning *;
delete from tg_t where id in (3, 5) returning id;
select * from tg_t order by id;
drop trigger fix on tg_t;

-- UPDATE OF and WHEN follow their columns
create trigger picky after update of n, name on tg_t for each row when (old.n is distinct from new.n and new.* is not null) execute function tg_note();
update tg_t set {{n = n|n = n + 1|id = id}} where id = 1;
alter table tg_t rename column n to m;
alter trigger picky on tg_t rename to choosy;
comment on trigger choosy on tg_t is 'rarely';
update tg_t set m = 0 where id = 1;
select tg_lines();
select tgattr::text, obj_description(oid, 'pg_trigger') from pg_trigger where tgname = 'choosy';
alter table tg_t {{alter column name type varchar|drop column name|drop column name cascade}};
select count(*) from pg_trigger where tgname = 'choosy';
create or replace trigger a_all after update on tg_t referencing old table as before_it new table after_it execute function tg_note();
create or replace function tg_note() returns trigger language plpgsql as $$
begin insert into tg_log (line) select b.m || '>' || a.m from before_it b join after_it a using (id) order by id; return null; end $$;
update tg_t set m = m + 100;
select tg_lines();

-- what is refused
create trigger bad {{before truncate on tg_t for each row|instead of insert on tg_t for each row|after insert on tg_gone|after update of gone on tg_t|after insert or insert on tg_t|before insert on tg_t referencing new table x}} execute function tg_note();
create trigger bad before insert on tg_t for each {{row|statement}} when ({{old.id = 1|new.id|exists (select)|new.gone}}) execute function tg_note();
create trigger {{bad|a_all}} after insert on tg_t execute function {{tg_lines|tg_gone}}();
drop trigger {{|if exists}} bad on {{tg_t|tg_gone}};
alter table tg_t enable trigger bad;
select tg_note();
drop function tg_note();
drop function tg_note() cascade;

-- triggers and the statement around them
create table tg_parent (id int primary key, children int not null default 0);
create table tg_child (id int primary key, parent int references tg_parent on delete cascade on update cascade);
create function tg_count() returns trigger language plpgsql as $$
begin
  update tg_parent p set children = (select count(*) from tg_child where parent = p.id) where id in (old.parent, new.parent);
  insert into tg_log (line) values (tg_op || coalesce(new.id, old.id) || ' at ' || pg_trigger_depth());
  return null;
end $$;
create trigger counts after insert or update or delete on tg_child for each row execute function tg_count();
insert into tg_parent values (1), (2);
insert into tg_child values (1, 1), (2, 1), (3, 2);
insert into tg_child values (4, 9);
select * from tg_parent order by 1;
select tg_lines();
update tg_parent set id = 3 where id = 2;
delete from tg_parent where id = 1;
select left(line, 7) from tg_lines() line order by 1;
create function tg_self() returns trigger language plpgsql as $$ begin update tg_parent set children = children + 1 where id = old.id; return new; end $$;
create trigger self before update on tg_parent for each row when (pg_trigger_depth() = 0) execute function tg_self();
update tg_parent set children = 7 {{|where id = 3}};
create or replace trigger self after update on tg_parent for each row execute function tg_self();
update tg_parent set children = 7;
drop trigger self on tg_parent;

-- constraint triggers
create function tg_even() returns trigger language plpgsql as $$ begin if (select count(*) % 2 from tg_parent) = 1 then raise 'odd'; end if; return null; end $$;
create constraint trigger even after insert or delete on tg_parent deferrable initially deferred for each row execute function tg_even();
select pg_get_triggerdef(oid) from pg_trigger where tgname = 'even';
insert into tg_parent values {{(4)|(5)}};
begin;
insert into tg_parent values (5);
savepoint s;
set constraints even immediate;
rollback to s;
insert into tg_parent values (6);
commit;
begin;
insert into tg_parent values (7);
commit;
select id from tg_parent order by 1;

drop table tg_t, tg_log, tg_child, tg_parent;
drop function tg_lines, tg_fix, tg_count, tg_self, tg_even;

-- PostgreSQL's own trigger functions
create table tg_film (id int primary key, title text, story varchar, language regconfig, words tsvector, other tsvector);
create trigger words before insert or update on tg_film for each row execute function tsvector_update_trigger('words', 'pg_catalog.english', 'title', 'story');
create trigger other before insert or update on tg_film for each row execute function tsvector_update_trigger_column(other, language, title);
insert into tg_film values (1, 'The cats of the', 'running dogs', 'simple'), (2, null, 'Alone', 'english');
insert into tg_film values (3, 'no language');
update tg_film set title = 'Birds' where id = 2;
select id, words, other from tg_film order by id;
select pg_get_triggerdef(oid) from pg_trigger where tgrelid = 'tg_film'::regclass order by tgname;
create trigger wrong before insert on tg_film for each row execute function tsvector_update_trigger('words', 'pg_catalog.english', 'none'); insert into tg_film (id, language) values (4, 'simple');
create table tg_same (id int primary key, n numeric);
create trigger same before update on tg_same for each row execute function suppress_redundant_updates_trigger();
insert into tg_same values (1, 1.0), (2, 1.00), (3, null);
update tg_same set n = {{1.0|null}} returning id;
drop table tg_film, tg_same;
-- the BEFORE triggers of a cascade run inside of PostgreSQL's own trigger
CREATE TABLE depth_parent (id int PRIMARY KEY);
CREATE TABLE depth_child (id int PRIMARY KEY REFERENCES depth_parent ON DELETE CASCADE);
CREATE TABLE depth_log (id serial PRIMARY KEY, what text);
CREATE FUNCTION depth_note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO depth_log (what) VALUES (tg_when || old.id || ' ' || pg_trigger_depth()); RETURN old; END $$;
CREATE TRIGGER b BEFORE DELETE ON depth_child FOR EACH ROW EXECUTE FUNCTION depth_note();
CREATE TRIGGER a AFTER DELETE ON depth_child FOR EACH ROW EXECUTE FUNCTION depth_note();
INSERT INTO depth_parent VALUES (1), (2);
INSERT INTO depth_child VALUES (1), (2);
DELETE FROM depth_child WHERE id = 1;
DELETE FROM depth_parent;
SELECT what FROM depth_log ORDER BY id;
DROP TABLE depth_child, depth_parent, depth_log;
DROP FUNCTION depth_note;
