create table road (a int, b int, name text);
insert into road values (1, 2, 'p'), (1, 3, 'q'), (2, 3, null), (3, 4, 's'), (4, 2, 't');

with recursive way (a, b, name) as (select * from road where a = 1 {{union|union all}} select r.* from road r join way w on r.a = w.b where r.a < 4)
  search {{depth|breadth}} first by {{a, b|b, a|a, a|z}} set place select * from way order by place;
with recursive way as (select * from road {{union|union all}} select r.* from road r, way w where r.a = w.b)
  {{|search depth first by b set place}} cycle {{a, b|name}} set {{again|again to 'y' default 'n'|again to 1 default true|path}} using path select * from way;
with {{|recursive}} way as (select * from road) cycle a set again using path select * from way;
with recursive x (n) as (select * from y union all select n + 1 from x where n < 4), y as (select {{1|n from x}}) select * from x;
with recursive x (n) as (with step as (select 2 as s) select s from step union all select n + s from x, step where n < 9) select * from x;
with recursive x (n) as (select 1 union select 2 union select 3 order by 1 {{desc limit 1|offset 1}}) select * from x;
with recursive x (n) as (select 1 union all (with z as materialized (select * from x) select z.n + 1 from z join z y using (n) where n < 5)) select * from x;
with recursive x (n) as (select 1 union select
  {{b from x left join road on a = n|b from road left join x on a = n|b from x full join road on a = n|x.n from x, x y|max(n) from x|b from road where a in (select n from x)|n from x offset 1|n from x for update|* from (select 2 except select n from x) s|* from (select n + 1 from x except select 4) s}}) select * from x;
with recursive x (n) as ({{select n from x|select n from x union select 1|select 1 intersect select n from x}}) select * from x;
select g, (with recursive x (n) as (select {{1|g}} {{union|union all}} select n + 1 from x where n < 6) select {{sum(n) from x where n > g|n from x where n > g limit 1|max(n + g) from x where false}})
  from generate_series(1, 7) g order by g;
select g, n from generate_series(1, 3) g, lateral (with recursive x (n) as (select 1 union all select n + 1 from x) select n + g as n from x limit {{2|g|4 - g}}) y order by 1, 2;
drop table road;

-- A whole row keeps its fields in the step and outside.
create temp table notes as select * from (values (1, null), (2, 1)) v (id, parent);
with recursive walk as (select n as note, 1 as depth from notes n where parent is null union all select c, depth + 1 from walk join notes c on c.parent = (walk.note).id) select (note).id, depth from walk order by 1;
drop table notes;
