-- Statements of one line are one transaction, which ROLLBACK takes back.
create table pk (a int not null, b int not null, c text, constraint pk_key primary key (a), unique (c));
create index on pk (b);
insert into pk values (1, 3, 'x'), (2, 2, 'y'), (3, 2, null);

-- Another key, in one statement or in two, also behind changes of the rows.
{{select 1|update pk set c = 'z' where a = 1|delete from pk where a = 3|insert into pk values (4, 4)}}; alter table pk drop constraint pk_key{{,|; alter table pk}} add {{constraint pk_key primary key (b, a)|primary key (b)|primary key (c)|primary key (a)}}; insert into pk values (1, 9, 'n'); select * from pk where b = 2; select conname, pg_get_constraintdef(oid) from pg_constraint where conrelid = 'pk'::regclass; rollback;
create unique index pk_both on pk (b, a); alter table pk drop constraint pk_key, add primary key using index pk_both; insert into pk values (1, {{3|4}}); select indexname::text from pg_indexes where tablename = 'pk'; rollback;
alter table pk add primary key (b);
alter table pk drop constraint pk_key, add constraint pk primary key (a);
alter table pk add d int default 5; alter table pk drop constraint pk_key, add e serial primary key; table pk; rollback;
create index on pk (lower(c)) where b > 0; alter table pk drop constraint pk_key; insert into pk values (1, 1, 'X'); alter table pk add d int default 1; select * from pk where lower(c) = 'x' and b > 0; rollback;
alter table pk drop constraint pk_key, add foreign key (b) references pk (a) not valid;

-- What rests on the key.
create table pk_child (a int references pk);
insert into pk_child values (1);
alter table pk drop constraint pk_key {{restrict|cascade}}; insert into pk_child values (9); rollback;
alter table pk drop column a {{restrict|cascade}}; insert into pk values (2); table pk; select conname from pg_constraint where conrelid in ('pk'::regclass, 'pk_child'::regclass); rollback;
alter table pk alter a type {{numeric|int using a + 10|int using 4 - a|int using 1|text}}; insert into pk values ('5', 5); select * from pk where a = '1'; select pg_get_constraintdef(oid) from pg_constraint where conname = 'pk_key'; rollback;
drop table pk_child;
alter table pk alter a type text using 'k' || a; insert into pk values ({{'k1'|'k9'}}, 5); select * from pk where a >= 'k2'; rollback;
create view pk_view as select a, {{b|max(b)}} from pk group by a; alter table pk drop constraint pk_key {{restrict|cascade}}; select to_regclass('pk_view')::text; rollback;

-- No key.
alter table pk drop constraint pk_key, alter a drop not null;
insert into pk values (1, 3), (1, 3), (null, 0);
update pk set b = b + 1 where a = 1;
delete from pk where a = 2;
table pk;
select conname from pg_constraint where conrelid = 'pk'::regclass;
select indexname::text from pg_indexes where tablename = 'pk';
select attname::text, attnotnull from pg_attribute where attrelid = 'pk'::regclass and attnum > 0;
insert into pk values (1, 1) on conflict (a) do nothing;
delete from pk where a {{is null|= 1}}; alter table pk add primary key (a);
delete from pk where c is null;
alter table pk add primary key (a);
insert into pk values (7, 7);
alter table pk drop constraint pk_pkey;
insert into pk values (7, 7);
table pk;
drop table pk;
