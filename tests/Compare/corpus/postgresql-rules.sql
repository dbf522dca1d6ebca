-- With sql_dialect = postgresql, the answers that otherwise follow Picodata equal PostgreSQL's.
do $$ begin perform set_config(name, 'postgresql', false) from pg_settings where name = 'sql_dialect'; end $$;

create table pr (id int primary key, g int, v int, s smallint);
create index on pr (v);
create index on pr (g, v desc);
insert into pr select i, i % 3, nullif(i * 7 % 41, 0) + case when i % 9 = 0 then null else 0 end, i from generate_series(1, 400) i;
select v from pr order by v {{|desc|nulls first|desc nulls last}} {{|limit 3|limit 60|offset 340}};
select v from pr where g = 1 order by v {{|desc}} {{|limit 20}};
select v from pr where v > 38 order by v {{|desc}} limit 30;
select g, v from pr order by g, v {{|desc}} limit 140;
select array_agg(v order by v {{|desc}}) from pr where id < 12;
select id, rank() over (order by v {{|desc}}) from pr where id < 12 order by id;
select v, count(*) from pr group by v order by v limit 50;
select distinct on (g) g, v from pr order by g, v desc;
select v from pr where id < 10 union select null order by 1;
create view pr_last as select v from pr order by v desc limit 1;
select * from pr_last;
drop view pr_last;

select {{1e3|1.5e-3|-2E+2|1e30|.5e1|1.e2|1e500 / 1e499|1e3 / 3}};
select pg_typeof(1e3), '1e3' as e1e3, 1e3::int;
create table pr_exact (n numeric default 1.23456789012345678e20);
insert into pr_exact default values returning n;
drop table pr_exact;
create function pr_third() returns text language plpgsql as $$ begin return (1e0 / 3)::text; end $$;
select pr_third();
drop function pr_third;

select {{2147483647 + 1|-2147483647 - 2|65536 * 65536|2147483647 + 1::bigint|abs(-2147483647 - 1)}};
select sum(v * 1000000000) from pr;
select sum(v * 1000 + g), max(s * s) from pr where v * 2 > id and id < 100;
select max(s * s) from pr;
insert into pr values ({{5000000000, 1, 1, 1|1000, 1, '5000000000', 1|1000, 1, 1, 40000}});
update pr set s = s * 1000;
select pg_typeof(v), pg_typeof(s) from pr where id = 1;
create index on pr ((v + 1));
select count(*) from pr where v + 1 = 8;
prepare pr_find as select id from pr where id = $1 and s > $2 and id = any($3);
select parameter_types from pg_prepared_statements where name = 'pr_find';
deallocate pr_find;
create table pr_cast as select 1.5::numeric(10, 2) as n, 'a'::varchar(3) as t;
select format_type(atttypid, atttypmod) from pg_attribute where attrelid = 'pr_cast'::regclass and attnum > 0 order by attnum;
drop table pr_cast;

create index posts_by_community_and_by_the_time_of_their_newest_comment_descending_ on pr (s);
select relname from pg_class where relname like 'posts\_by%';
drop index posts_by_community_and_by_the_time_of_their_newest_comment_desc;
select 1 as "имя, которое не помещается в шестьдесят три байта";
create table pr_with_a_rather_long_name_for_a_table_of_a_test_of_names (
    the_identifier_of_a_row_in_this_table serial primary key, a_second_column_with_a_long_name int unique check (a_second_column_with_a_long_name > 0),
    b int references pr, unique (b), unique (b, a_second_column_with_a_long_name));
select conname from pg_constraint where conrelid = 'pr_with_a_rather_long_name_for_a_table_of_a_test_of_names'::regclass order by 1;
select relname from pg_class where relname like 'pr\_with%' order by 1;
drop table pr_with_a_rather_long_name_for_a_table_of_a_test_of_names, pr;

-- A condition of constants is computed even if no row meets it.
create table pr_empty (a int);
select * from pr_empty where {{1 / 0 = 1|1 = 0|1 = 1 and a = 5}};
create view pr_failing as select * from pr_empty where 1 / 0 = 1;
drop table pr_empty cascade;
create table pr_checked (id int primary key, price int check (price > 0), qty int check (qty < price), check (qty > 0), check (true));
alter table pr_checked add check (price < 10), add check (id > qty), add more int check (more > 0);
select conname from pg_constraint where conrelid = 'pr_checked'::regclass order by 1;
drop table pr_checked;
