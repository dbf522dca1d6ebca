-- Exclusion constraints.
create extension if not exists btree_gist;
create table ex_booking (id int primary key, room int, during tsrange, note text, exclude using gist (room with =, during with &&));
insert into ex_booking values (1, 1, '[2030-01-01 10:00, 2030-01-01 11:00)'), (2, 1, '[2030-01-01 11:00, 2030-01-01 12:00)');
insert into ex_booking values (3, {{1|2|null}}, {{'[2030-01-01 10:30, 2030-01-01 10:40)'|'(,)'|'empty'|null}}) returning id;
delete from ex_booking where id = 3;
insert into ex_booking values (4, 5, '[2030-01-01,2030-01-03)'), (5, 5, '[2030-01-02,2030-01-04)');
insert into ex_booking select * from ex_booking where id = 1;
update ex_booking set during = tsrange(lower(during) - interval '10 min', upper(during)) where id = {{1|2}};
update ex_booking set note = 'x', id = id + 10;
update ex_booking set id = id - 10;
insert into ex_booking values (6, 1, '(,)'), (7, 7, '(,)'), (8, 7, '(,)') on conflict do nothing returning id;
insert into ex_booking values ({{1|6}}, 1, '(,)') on conflict on constraint ex_booking_room_during_excl do nothing;
insert into ex_booking values (1, 9, '(,)') on conflict on constraint ex_booking_room_during_excl do nothing;
insert into ex_booking values ({{1|6}}, 1, '(,)') on conflict (id) do {{nothing|update set note = 'y'|update set during = excluded.during}};
insert into ex_booking values (6, 1, '(,)') on conflict on constraint ex_booking_room_during_excl do update set note = 'z';
insert into ex_booking values (6, 1, '(,)') on conflict (room, during) do nothing;
merge into ex_booking b using (values ({{2|20}})) as s (id) on b.id = s.id
    when matched then update set room = 7 when not matched then insert values (s.id, 7, '[2030-01-01,)');
with gone as (delete from ex_booking where id = 7 returning *) insert into ex_booking select 8, room, during from gone;
select id from ex_booking where during && '[2030-01-01 11:30,)' order by id;
select id from ex_booking where room = 1 order by id;
select conname, contype, conkey, condeferrable, connoinherit, pg_get_constraintdef(oid) from pg_constraint
    where conrelid = 'ex_booking'::regclass order by 1;
select indisunique, indisexclusion, indimmediate, indkey::text, pg_get_indexdef(indexrelid) from pg_index
    where indrelid = 'ex_booking'::regclass and not indisprimary;
select constraint_type from information_schema.table_constraints where table_name = 'ex_booking' and constraint_type <> 'CHECK';
drop index ex_booking_room_during_excl;
alter table ex_booking rename constraint ex_booking_room_during_excl to ex_once;
alter table ex_booking rename during to span;
alter table ex_booking add extra int default 3;
alter table ex_booking alter room type bigint;
alter table ex_booking alter room type text using 'same';
alter table ex_booking alter room type text;
alter table ex_booking alter span type daterange using daterange(lower(span)::date, upper(span)::date, '[]');
comment on constraint ex_once on ex_booking is 'no double booking';
alter table ex_booking alter span type tsmultirange using tsmultirange(span);
select conname, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint') from pg_constraint where conname = 'ex_once';
reindex table ex_booking;
insert into ex_booking values (30, '1', '{(,)}');
create table ex_like (like ex_booking including all);
select conname, pg_get_constraintdef(oid) from pg_constraint where conrelid = 'ex_like'::regclass order by 1;
insert into ex_like values (1, 'a', '{(,)}'), (2, 'a', '{(,)}');
alter table ex_like drop constraint ex_like_room_span_excl;
insert into ex_like values (1, 'a', '{(,)}'), (2, 'a', '{(,)}');
alter table ex_like add exclude using gist (span with &&);
alter table ex_like add exclude using gist (span with &&) where (id > 1);
alter table ex_booking drop span;
select conname from pg_constraint where conrelid = 'ex_booking'::regclass;
drop table ex_booking, ex_like;

create table ex_shift (
    who text, a timestamptz, b timestamptz, off bool not null default false,
    constraint ex_awake exclude using gist (tstzrange(a, b) with &&, lower(who) with =) include (off) where (not off) initially deferred);
select conkey, condeferred, pg_get_constraintdef(oid), pg_get_constraintdef(oid, true), pg_get_indexdef(conindid) from pg_constraint
    where conname = 'ex_awake';
select attname from pg_attribute where attrelid = 'ex_awake'::regclass order by attnum;
insert into ex_shift values ('Ann', '2030-01-01', '2030-01-02'), ('ann', '2030-01-02', '2030-01-03');
insert into ex_shift values ('ANN', '2030-01-01', '2030-01-05', {{true|false}});
insert into ex_shift values ('Bob', '2030-01-02', '2030-01-01', {{true|false}});
update ex_shift set a = a + interval '1 day', b = b + interval '1 day';
update ex_shift set off = false where who = 'ANN';
insert into ex_shift values ('Eve', null, null) on conflict do nothing;
begin;
insert into ex_shift values ('ann', null, null);
savepoint s;
delete from ex_shift where a is null;
set constraints ex_awake immediate;
rollback to s;
commit;
begin;
insert into ex_shift values ('ann', null, null);
set constraints all immediate;
rollback;
select who, off from ex_shift order by 1, 2;
create table ex_like (like ex_shift including indexes);
select conname, pg_get_constraintdef(oid) from pg_constraint where conrelid = 'ex_like'::regclass;
drop table ex_shift, ex_like;

create table ex_zoo (cage int, animal text, tag int, exclude using gist (cage with =, animal with <>), exclude (tag with =));
insert into ex_zoo values (1, 'zebra', 1), (1, 'zebra', 2), (2, 'lion', 3);
insert into ex_zoo values (1, {{'lion'|'zorilla'|null}}, null);
insert into ex_zoo values (3, 'lion', 3);
create table ex_child (tag int references ex_zoo (tag));
alter table ex_zoo add exclude using hash (tag with =), add exclude (tag desc with operator(pg_catalog.=)) deferrable;
select conname, pg_get_constraintdef(oid) from pg_constraint where conrelid = 'ex_zoo'::regclass order by 1;
select tag from ex_zoo where tag is not null order by tag desc;
do $$ begin insert into ex_zoo values (2, 'gnu'); exception when exclusion_violation then insert into ex_zoo values (9, 'gnu'); end $$;
select cage from ex_zoo where animal = 'gnu';
drop table ex_zoo;

create table ex_gap (r int4range, n int, exclude using spgist (r with -|-));
insert into ex_gap values ('[1,5)'), ('[2,4)'), ('[6,9)');
insert into ex_gap values ({{'[9,10)'|'(,1)'|'[10,11)'}});
alter table ex_gap add exclude using {{gin|brin|nosuch|btree}} (r with &&);
alter table ex_gap add exclude using {{hash|spgist}} (n with =, r with =);
alter table ex_gap add exclude using gist ({{r with @>|n with <|n with &&|nosuch with =|r desc with &&|(random()) with =}});
alter table ex_gap add exclude (n with <>);
alter table ex_gap add exclude (n with =) not valid;
alter table ex_gap add exclude (n with =) where n > 0;
alter table ex_gap add constraint ex_gap exclude (n with =);
-- differs: not-supported
alter table ex_gap add exclude using gist (r with =);
create table ex_tree (r int4range, n int, exclude using gist (r with &&)) partition by list (n);
create table ex_tree (r int4range, n int) partition by list (n);
alter table ex_tree add exclude using gist (r with &&);
alter table ex_tree attach partition ex_gap default;
create table ex_leaf partition of ex_tree (exclude using gist (r with &&)) for values in (77);
insert into ex_tree values ('[1,5)', 77), ('[5,9)', 77);
insert into ex_tree values ('[4,6)', 77);
update ex_tree set r = '[0,7)' where n = 77 and lower(r) = 5;
drop table if exists ex_leaf, ex_gap, ex_tree;
