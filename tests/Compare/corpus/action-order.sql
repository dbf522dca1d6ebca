-- ALTER TABLE runs drops first, then changes of type, new columns, and all other actions.
create function ao_after(actions text, layout text) returns text language plpgsql as $$ declare result text; begin execute 'create table ao (id int primary key, v int, w int, constraint y check (id > 0)) ' || layout; if layout <> '' then create table ao_all partition of ao default; end if; insert into ao values (1, 1, 4), (3, null, 5); execute 'alter table ao ' || actions; execute 'select string_agg(ao::text, '' '' order by id) from ao' into result; result := concat_ws('; ', result, (select string_agg(concat_ws(' ', column_name, data_type, is_nullable, column_default), ', ' order by ordinal_position) from information_schema.columns where table_name = 'ao'), (select string_agg(pg_get_constraintdef(oid), ', ' order by pg_get_constraintdef(oid)) from pg_constraint where conrelid = 'ao'::regclass)); drop table ao; return result; end $$;
select ao_after('add constraint z check (id > 0), drop constraint if exists z', '{{|partition by range (id)}}');
select ao_after('add constraint z unique (id, v), drop constraint if exists z', '{{|partition by range (id)}}');
select ao_after('add x int default 5, drop column if exists x', '{{|partition by range (id)}}');
select ao_after('alter v set default 3, alter v drop default', '{{|partition by range (id)}}');
select ao_after('alter id set not null, alter w set not null, alter w drop not null', '{{|partition by range (id)}}');
select ao_after('alter v set not null, alter v type bigint using coalesce(v, 0)', '{{|partition by range (id)}}');
select ao_after('add constraint y check (id > -5), drop constraint y', '{{|partition by range (id)}}');
select ao_after('add column v text, drop column v', '{{|partition by range (id)}}');
select ao_after('add check (z > 0), add z int', '{{|partition by range (id)}}');
select ao_after('add unique (id, z), alter z set default 7, add z int', '{{|partition by range (id)}}');
select ao_after('alter v type int using w, drop w', '{{|partition by range (id)}}');
select ao_after('alter w set default ''a'', alter w type text', '{{|partition by range (id)}}');
select ao_after('add constraint k primary key (id, w), drop constraint ao_pkey', '{{|partition by range (id)}}');
select ao_after('add a int references ao, add b int default 2 check (b > a), add c int', '');
select ao_after('add check (v > 0), alter v set default 1, drop v, add v bigint', '{{|partition by range (id)}}');
select ao_after('drop v, add v text default ''a'', alter v set not null', '{{|partition by range (id)}}');
drop function ao_after;
