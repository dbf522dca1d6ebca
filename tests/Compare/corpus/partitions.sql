-- Partitioned tables.
create schema parts;
set search_path = parts;
set timezone = 'UTC';

-- ranges
create table event (id bigserial, at timestamptz not null, kind text default 'plain', size int check (size >= 0), primary key (id, at)) partition by range (at);
insert into event (at) values ('2024-01-05');
create table event_01 partition of event for values from ('2024-01-01') to ('2024-02-01');
create table event_02 partition of event (kind with options default 'second' not null, constraint small check (size < 100)) for values from ('2024-02-01') to ('2024-03-01');
create table if not exists event_01 partition of event for values from ('2024-01-01') to ('2024-02-01');
create table event_old partition of event for values from (minvalue) to ('2024-01-01');
create table bad partition of event for values {{from ('2024-01-15') to ('2024-04-01')|from ('2025-01-01') to ('2025-01-01')|from (null) to ('2030-01-01')|from (at) to (maxvalue)|from (1) to (2)|in ('2025-01-01')|with (modulus 2, remainder 0)|from ('2025-01-01', 1) to (maxvalue)|from ((select now())) to (maxvalue)}};
create table bad partition of event_01 default;
create table bad partition of event (nothing not null) default;
create temporary table bad partition of event default;
insert into event (at, size) values ('2023-06-01', 1), ('2024-01-01', 2), ('2024-01-31 23:59:59', 3), ('2024-02-01', 4) returning tableoid::regclass, id;
insert into event_02 (at, size) values ('2024-02-10', 5) returning *;
insert into event_02 (at) values ('2024-01-10');
insert into event (at, size, kind) values {{('2024-03-01', 1, 'x')|(null, 1, 'x')|('2024-02-03', 100, 'x')|('2024-02-03', 1, null)|('2024-01-03', -1, 'x')}};
insert into event (id, at, size, kind) values (50, '2024-01-03', 100, null);
select tableoid::regclass, at, kind, size from {{event|event_01|event_02|event_old|only event|only event_01|event *}} order by at;
select count(*) from event_01 a full join event_02 b on a.size + 1 = b.size;
select size, e::text from event_02 e where id > 0 order by 1;
update event set at = at + interval '1 month' where size = 2 returning tableoid::regclass, at;
update event set at = '2024-02-20' where id = 50 and at = '2024-01-03';
update event set size = size + 1 where id = 50 and at = '2024-01-03' returning size;
update event_01 set at = '2024-02-20' where size = 3;
update event set at = '2030-01-01' where size = 3;
update event_02 set kind = default returning kind;
update only event set size = 0;
delete from only event;
delete from event_old returning size;
insert into event (id, at) values (50, '2024-01-03') on conflict {{do nothing|(id, at) do update set kind = 'again'|on constraint event_pkey do nothing|(id, at) do update set at = '2024-02-02'}};
insert into event_01 (id, at) values (50, '2024-01-03') on conflict on constraint event_01_pkey do update set size = event_01.size - 50 returning size;
merge into event_01 e using (values (3), (4)) v (size) on e.size = v.size when matched then update set kind = 'merged' when not matched then insert (id, at, size) values (60, '2024-01-04', v.size);
merge into only event e using (values (3)) v (size) on e.size = v.size when matched then delete;
select kind, size from event_01 order by size for update;

-- the default partition
create table event_rest partition of event default;
create table bad partition of event default;
insert into event (id, at) values (70, '2024-04-15');
create table event_04 partition of event for values from ('2024-04-01') to ('2024-05-01');
create table event_03 partition of event for values from ('2024-03-01') to (timestamptz '2024-03-01' + interval '1 month');
insert into event_rest (id, at) values (71, '2024-03-15');
select id from event_rest;

-- catalogs
create index on event (kind);
create index event_size on only event (size);
select indisvalid, pg_get_indexdef(indexrelid) from pg_index where indexrelid = 'event_size'::regclass;
create index event_01_size on event_01 (size);
alter index event_size attach partition {{event_01_pkey|event_01_size|event_pkey|event_01|nothing}};
drop index {{event_01_size|event_02_kind_idx|event_size}};
select relname, relkind, relispartition, pg_get_expr(relpartbound, oid), pg_get_partkeydef(oid) from pg_class where relnamespace = 'parts'::regnamespace order by 1;
select inhrelid::regclass::text, inhparent::regclass::text, inhseqno from pg_inherits where inhparent in ('event'::regclass, 'event_pkey'::regclass) order by 1;
select partstrat, partnatts, partdefid::regclass, partattrs from pg_partitioned_table where partrelid = 'event'::regclass;
select conname, conislocal, coninhcount, conparentid <> 0 from pg_constraint where conrelid = 'event_02'::regclass order by 1;
select attname, attislocal, attinhcount from pg_attribute where attrelid = 'event_02'::regclass and attnum > 0 order by attnum;
select pg_get_partition_constraintdef('{{event|event_01|event_old|event_rest}}'::regclass);

-- detach, attach, drop, truncate
create view january as select id, size from event_01;
begin;
alter table event detach partition event_01;
select (select count(*) from event), (select count(*) from event_01), (select count(*) from january);
rollback;
select (select count(*) from event), (select count(*) from event_01);
alter table event detach partition event_01;
alter table event detach partition event_01;
insert into event_01 (id, at) values (80, '2020-01-01');
alter table event attach partition event_01 for values from ('2024-01-01') to ('2024-02-01');
delete from event_01 where id = 80;
alter table event attach partition event_01 for values from ('2024-01-01') to ('2024-02-01');
alter table event attach partition {{event_01|event|january}} for values from ('2026-01-01') to ('2026-02-01');
alter table event_01 attach partition event_02 default;
select * from january order by id;
create table misfit (id bigint not null, at timestamptz not null, kind text, size int);
alter table event attach partition misfit for values from ('2026-01-01') to ('2026-02-01');
alter table misfit add constraint event_size_check check (size>=0), add more int;
alter table event attach partition misfit for values from ('2026-01-01') to ('2026-02-01');
alter table misfit drop more;
insert into misfit values (90, '2026-01-09', 'late', 9);
alter table event attach partition misfit for values from ('2026-01-01') to ('2026-02-01');
select indexname from pg_indexes where schemaname = 'parts' and tablename = 'misfit' order by 1;
drop table event_01;
truncate only event;
truncate event_02;
drop table event_rest;
alter table event detach partition event_03 concurrently;
select tableoid::regclass, id from event order by id;

-- ALTER TABLE goes to all partitions
alter table event add note varchar(10) not null default 'none' constraint event_note_check check (note <> ''), alter kind set default 'new';
alter table event rename column size to bytes;
alter table event alter note type text, alter kind drop not null;
select * from misfit;
select * from january order by id;
alter table event {{drop at|alter at type date|drop bytes|add unique (id)|add constraint big check (bytes > 10)|add unique (at, note)}};
alter table misfit {{add x int|drop note|rename note to x|alter note type varchar|alter note drop not null|drop constraint event_note_check|drop constraint misfit_pkey|add check (bytes > 10)|add constraint five check (bytes > 5)|alter bytes set not null}};
alter table only event {{add x int|drop note|rename note to x|add check (id > 0)|alter bytes set not null|alter bytes set default 7}};
insert into event (id, at, bytes) values (91, '2026-01-10', {{null|4|6}});
insert into misfit (id, at, bytes) values (92, '2026-01-10', 6);
alter table event rename constraint event_note_check to filled;
alter table event drop constraint event_at_note_key, drop constraint filled;
alter table event drop bytes cascade;
alter table misfit rename to event_late;
select conname from pg_constraint where conrelid = 'event_late'::regclass order by 1;
select * from event_late order by id;
drop table event_03, event_late, event;
select relname from pg_class where relnamespace = 'parts'::regnamespace order by 1;

-- keys
create table bad (a int, b int, j json) partition by {{list (a, b)|nothing (a)|range (c)|range ((1))|range (random())|range (j)|range (a desc)}};
create table bad (a int {{primary key|unique}}, b int) partition by range ({{b|(a + 1)}});
-- differs: not-supported
create table by_numeric (a numeric) partition by hash (a);
drop table if exists by_numeric;

-- lists, several columns, expressions, levels
create type mood as enum ('sad', 'fine', 'glad');
create table sale (region char(4), year int, month int, name text, feel mood) partition by list (region);
create table sale_none partition of sale for values in (null, 'none') partition by list (feel);
create table sale_low partition of sale_none for values in ('sad', 'fine');
create table sale_east partition of sale for values in ('e', 'se', 'e') partition by range (year, month);
create table sale_east_a partition of sale_east for values from (2020, 6) to (2022, 3);
create table sale_east_b partition of sale_east for values from (2022, 3) to (2022, maxvalue);
create table bad partition of sale_east for values from (minvalue, 1) to (0, 0);
create table bad partition of sale for values in ('w', {{null|'se '}});
create table sale_west (like sale) partition by range (lower(name), (year + 1));
create table sale_west_a partition of sale_west for values from ('a', minvalue) to ('n', -5);
insert into sale_west values ('w', 1, 1, 'Bob', null);
alter table sale attach partition sale_west for values in ('w');
alter type mood rename value 'sad' to 'low';
alter table sale rename name to who;
insert into sale values {{('e', 2020, 5)|('e', 2020, 6)|('se', 2022, 2)|('e', 2022, 3)|('e', 2023, 1)|('e', 2021, null)|('x', 1, 1)|(null, 1, 1, '', 'low')|('none', 2, 1, '', 'glad')|('w', 2, 1, 'M')|('w', 2, 1, 'N')}} returning tableoid::regclass;
insert into sale_east values ('w', 2021, 1, 'A');
select tableoid::regclass::text, year from {{sale|sale_east|sale_east_a|sale_none|sale_west_a}} order by 1, 2;
select relname, pg_get_expr(relpartbound, oid), pg_get_partkeydef(oid) from pg_class where relnamespace = 'parts'::regnamespace order by 1;
select pg_get_partition_constraintdef('{{sale_east_a|sale_east_b|sale_west_a}}'::regclass);
select * from pg_partition_tree('{{sale|sale_east|sale_low|pg_class}}');
select pg_partition_root('sale_low'), array(select pg_partition_ancestors('sale_low'));
alter table sale detach partition sale_east;
select (select count(*) from sale), (select count(*) from sale_east), (select count(*) from sale_east_b);
drop table sale_west;
select count(*) from sale;
drop type mood cascade;
select relname from pg_class where relnamespace = 'parts'::regnamespace order by 1;
drop table sale, sale_east;

-- columns in another order
create table wide (a int primary key, b text, c numeric default 0) partition by list (a);
create table turned (gone int, c numeric default 1, a int not null, b text check (b <> 'no'));
alter table turned drop gone;
insert into turned values (1.5, 1, 'one');
alter table wide attach partition turned for values in (1, 2, 3);
insert into turned values (2.5, 2, 'two') returning *;
insert into wide values (3, '{{no|three}}') returning *;
insert into turned as t values (2.5, 2, 'two') on conflict (a) do update set b = 'other' where t is distinct from excluded;
alter table wide add d int default 4;
alter table wide rename b to e;
select *, t.*, t::text from {{wide|turned}} t order by t.a;
alter table wide detach partition turned;
select * from turned order by a;
drop table wide, turned;

-- hashes are PostgreSQL's
create table by_hash (a bigint, t text, u uuid, d date, s timestamp, b bool, c char(9), y bytea, i smallint) partition by hash (a, t, u, d, s, b, c, y, i);
create table by_hash_0 partition of by_hash for values with (modulus 2, remainder 0);
create table by_hash_1 partition of by_hash for values with (remainder 1, modulus 4);
create table bad partition of by_hash {{default|for values with (modulus 3, remainder 1)|for values with (modulus 8, remainder 5)|for values with (modulus 4, remainder 4)|for values with (modulus 4)}};
create table by_hash_3 partition of by_hash for values with (modulus 4, remainder 3);
insert into by_hash (a) select n::bigint * n * n * n * n * n * n from generate_series(-40, 40) n;
insert into by_hash (t) select repeat('ж', n / 9) || repeat('x', n) from generate_series(0, 40) n;
insert into by_hash (u, d) select md5(n::text)::uuid, date '1999-12-20' + n from generate_series(0, 40) n;
insert into by_hash (s, b, c, y, i) select timestamp '1999-12-31' + n * interval '7 hours', n % 2 = 0, n, n::text::bytea, -n from generate_series(0, 40) n;
select count(*), md5(string_agg(h::text, '' order by h::text collate "C")) from by_hash_{{0|1|3}} h;
drop table by_hash;

-- indexes and foreign keys of one partition
create table queue (name text primary key);
insert into queue values ('a'), ('b');
create table job (queue text not null, id int not null, key text, state int) partition by list (queue);
create table job_a partition of job for values in ('a');
create table job_rest partition of job default;
insert into job values ('a', 1, 'k', 0), ('a', 2, 'k', 1), ('b', 1, 'k', 0), ('c', 1, 'k', 0);
create unique index job_once on {{job_rest|job_a}} (coalesce(key, '')) where state = 0;
alter table job_a add primary key (id);
create index on job_rest (state);
insert into job values ('a', {{1, 'x', 5|3, 'k', 0}});
insert into job values ('b', 1, 'k', 0);
insert into job values ('a', 3, 'k', 0) on conflict do nothing;
insert into job_a values ('a', 1, 'y', 5) on conflict (id) do update set state = 7 returning *;
insert into job_a values ('a', 4, 'k', 0), ('a', 5, 'k', 0) on conflict (coalesce(key, '')) where state = 0 do nothing returning id;
update job set queue = 'a' where queue = 'c';
alter table job_rest add foreign key (queue) references queue on delete cascade;
insert into queue values ('c');
alter table job_rest add foreign key (queue) references queue on delete cascade;
insert into job values ('d', 1);
update job set queue = 'd' where id = 4;
delete from queue where name in ('a', 'b');
select queue, id from job order by 1, 2;
alter table job detach partition job_a;
insert into job_a values ('a', 1);
drop table job, job_a, queue;

-- foreign keys of and to the whole table
create table customer (id int primary key);
create table orders (id int, year int, customer int references customer on delete cascade, primary key (id, year)) partition by range (year);
create table orders_a partition of orders for values from (0) to (10);
create table orders_b (like orders);
create table line (id int, year int, foreign key (id, year) references orders on update cascade);
insert into customer values (1), (2);
insert into orders_b values (2, 15, 3);
alter table orders attach partition orders_b for values from (10) to (20);
update orders_b set customer = 2;
alter table orders attach partition orders_b for values from (10) to (20);
insert into orders_a values (1, 5, {{9|1}});
insert into line values (1, 5);
select conname, conislocal, pg_get_constraintdef(oid), (select p.conrelid::regclass from pg_constraint p where p.oid = c.conparentid) from pg_constraint c where conrelid = 'orders_a'::regclass order by 1;
alter table orders detach partition orders_a;
drop table orders_a;
truncate orders_a;
update orders set year = 11 where id = 1;
select * from line;
alter table orders detach partition orders_a;
insert into orders_a values (1, 5, 9);
delete from customer where id = 2;
select * from orders;
drop table line, orders, orders_a, customer;

-- triggers
create table log (n serial, what text);
create function note() returns trigger language plpgsql as $$ begin insert into log (what) values (concat_ws(' ', tg_name, tg_op, tg_table_name)); return coalesce(new, old); end $$;
create table moved (a int) partition by list (a);
create table moved_1 partition of moved for values in (1);
create table moved_2 partition of moved for values in (2);
create trigger a_before before insert or update or delete on moved for each row execute function note();
create trigger b_after after insert or update or delete on moved for each row execute function note();
create trigger c_statement after insert or update or truncate on moved execute function note();
create trigger d_own after insert or delete on moved_2 for each row execute function note();
create trigger e_own after update or truncate on moved_2 execute function note();
create trigger bad after insert on moved{{|_1}} referencing new table as news for each row execute function note();
insert into moved values (1);
insert into moved_1 values (1);
update moved set a = 2;
update moved_2 set a = 2;
truncate moved;
alter table moved detach partition moved_2;
insert into moved_2 values (2);
select what from log order by n;
create function shift() returns trigger language plpgsql as $$ begin new.a = new.a + 1; return new; end $$;
create trigger shift before insert on moved_1 for each row execute function shift();
insert into {{moved|moved_1}} values (1);

-- triggers of a partitioned table, switched in one partition
create table ev (k int, v int) partition by list (k);
create table ev_1 partition of ev for values in (1);
create table ev_2 partition of ev for values in (2, 3) partition by list (k);
create table ev_2a partition of ev_2 for values in (2);
create function stamp() returns trigger language plpgsql as $$ begin new.v := 99; return new; end $$;
create trigger stamp before insert on ev for each row execute function stamp();
alter table ev_1 disable trigger {{user|all|stamp}};
insert into ev values (1, 0), (2, 0) returning *;
insert into ev_1 values (1, 0) returning *;
select tgname, tgenabled, tgparentid <> 0 from pg_trigger where tgrelid = 'ev_1'::regclass;
drop trigger stamp on ev_1;
alter table ev_2 disable trigger stamp;
create table ev_2b partition of ev_2 for values in (3);
alter table ev_2a enable trigger stamp;
insert into ev values (1, 0), (2, 0), (3, 0) returning *;
alter trigger stamp on ev rename to mark;
insert into ev values (1, 0), (2, 0), (3, 0) returning *;
alter table ev detach partition ev_1;
select count(*) from pg_trigger where tgrelid = 'ev_1'::regclass;
alter table ev attach partition ev_1 for values in (1);
insert into ev values (1, 0) returning *;
alter table ev {{enable|disable}} trigger mark; insert into ev values (1, 0), (2, 0), (3, 0) returning *;
alter table ev_1 enable trigger all;
insert into ev values (1, 0), (2, 0) returning *;
drop function stamp() cascade;
insert into ev values (1, 0), (2, 0) returning *;
select count(*) from pg_trigger where tgname = 'mark';

-- foreign keys of a partitioned table, switched in one partition
create table sw_owner (id int primary key);
create table sw (k int primary key, owner int references sw_owner) partition by list (k);
create table sw_1 partition of sw for values in (1, 11);
create table sw_2 partition of sw for values in (2, 3, 12) partition by list (k);
create table sw_2a partition of sw_2 for values in (2, 12);
create table sw_item (k int references sw on delete cascade on update cascade);
insert into sw values (11, null), (12, null);
insert into sw_item values (11), (12);
begin; alter table {{sw|sw_1|sw_2|sw_2a}} disable trigger all; {{select 1|alter table sw enable trigger all|alter table sw_1 enable trigger all|alter table sw_2a enable trigger all}}; insert into {{sw values (1, 9)|sw values (2, 9)|sw_1 values (1, 9)}}; rollback;
begin; alter table {{sw_1|sw_2}} disable trigger all; {{delete from sw|update sw set k = 1 where k = 11|update sw set k = 2 where k = 11}}; select * from sw_item order by 1; rollback;
begin; alter table {{sw|sw_2}} disable trigger all; {{create table sw_2b partition of sw_2|create table sw_2b (k int primary key, owner int references sw_owner); alter table sw_2 attach partition sw_2b}} for values in (3); insert into sw values (3, 9); rollback;
begin; alter table sw_1 disable trigger all; delete from sw_item; alter table sw detach partition sw_1; {{select 1|alter table sw_1 enable trigger all}}; insert into sw_1 values (1, 9); rollback;
drop table sw_item, sw, sw_owner;

-- the name of a deferrable constraint stands for those of all partitions
create table late (a int, b int, constraint late_once unique (a, b) deferrable) partition by list (a);
create table late_1 partition of late for values in (1) partition by list (b);
create table late_rest partition of late_1 default;
insert into late values (1, 1);
begin;
set constraints late_once deferred;
insert into late values (1, 1);
set constraints late_once immediate;
rollback;

reset search_path;
reset timezone;
drop schema parts cascade;
