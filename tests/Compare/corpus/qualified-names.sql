-- A name with another schema, or a procedure with other parameters, is another object.
create table qn (a bigint primary key, b text);
create index qn_b on qn (b);
create view qn_view as select a from qn;
create sequence qn_seq;
create procedure qn_put(bigint, text) language sql as $$ insert into qn values ($1, $2) $$;
create procedure qn_all(numeric, date, varchar, int, real, timestamp, jsonb, int[], bool) language sql as $$ delete from qn $$;
create role qn_role;
call public.qn_put(1, 'kept');
drop table if exists {{archive|pg_temp|information_schema}}.qn cascade;
drop {{index if exists archive.qn_b|view if exists archive.qn_view|sequence if exists archive.qn_seq}};
drop procedure if exists {{archive.qn_put|qn_put(text)|qn_put()}};
alter table if exists archive.qn drop column b;
alter index if exists archive.qn_b rename to qn_c;
-- differs: unknown-schema
{{drop table archive.qn|truncate archive.qn|alter table archive.qn drop b|create index on archive.qn (b)|call archive.qn_put(2, 'b')}};
-- differs: unknown-schema
{{comment on table archive.qn is 'x'|comment on column archive.qn.b is 'x'|grant select on archive.qn to qn_role|alter sequence archive.qn_seq restart 9}};
{{select * from|delete from}} archive.qn;
{{drop procedure qn_put(text)|alter procedure qn_put(text) rename to qn_x|grant execute on procedure qn_put(text) to qn_role}};
grant select on all tables in schema archive to qn_role;
select has_table_privilege('qn_role', 'qn', 'select'), obj_description('qn'::regclass, 'pg_class'), col_description('qn'::regclass, 2);
select *, nextval('qn_seq'), to_regclass('qn_b'), to_regclass('archive.qn_b') from qn natural join qn_view;
alter procedure qn_put(bigint, text) rename to qn_add;
drop procedure qn_add(int8, text), qn_all(numeric, date, varchar, int, real, timestamp, jsonb, int[], bool);
create temp table qn_temp (a bigint);
insert into pg_temp.qn_temp values (1);
drop table pg_temp.qn_temp;
drop table public.qn cascade;
drop sequence public.qn_seq;
drop role qn_role;
