create table sq (id bigint primary key, g bigint, n text, x numeric);
insert into sq values (1, 1, 'c', 1.0), (2, 1, 'a', 1.00), (3, 2, 'e', 2), (4, 2, 'b', null), (5, null, 'd', 1);
create view sq_sorted as select * from sq order by n desc;

-- the order of a subquery is kept
select {{string_agg(n, ',')|array_agg(id)|json_agg(n)::text}} from {{sq_sorted|(select * from sq order by n)|(select * from (select * from sq order by id desc) i)}} s where {{true|id > 1}};
select n, row_number() over ({{|partition by g}}) from (select * from sq order by n {{asc|desc}}) s;
select g, string_agg(n, ',') from sq_sorted group by g;
with w as (select id from sq order by id desc) select array(select id from w);
select array((select n from sq union all select 'z' order by 1 desc) union all select 'y');
(select n from sq order by n) limit 2;
select id from sq_sorted where id = 2 for update;

-- conditions go into a subquery only where that changes nothing
select * from (select {{id, g from sq union all select g, id from sq|id, g from sq union select 2, 1|id, g from sq except all select 2, 1|g, g from sq intersect select id, g from sq|id, g from sq union all (select id, g from sq order by id limit 2) union all values (2, 2)|g, count(*) from sq group by g|g, count(*) from sq group by rollup (g)|2::bigint, count(*) from sq|distinct on (g) id, g from sq order by g, id|g, row_number() over (partition by g order by id) from sq|id, count(*) over () from sq|id, generate_series(1, g) from sq|id, g from sq order by id offset 2}}) s (a, b)
  where {{a = 2|b = 1|a is null|a > b|a in (1, 3) or b = 2|a <> 2 and 10 / b > 5}};
select a from (select id, n from sq {{union|union all}} select g, n from sq) s (a, b);
select t.id, s.c from sq t {{join|left join}} (select g, count(*) as c from sq group by g) s on s.g = t.id where t.id {{= 2|in (1, 4)}};

-- an expression that is written twice is one key
select id + (select 1) from sq group by id + (select {{1|2}});
select (select max(i.id) from sq i where i.g = o.g), count(*) from sq o group by (select max(i.id) from sq i where i.g {{=|<}} o.g);
select id in (select g from sq), count(*) from sq group by id in (select {{g|id}} from sq);
select case g when 1 then 'a' else 'b' end, count(*) from sq group by case g when {{1|2}} then 'a' else 'b' end;
select nullif(g, 1), g = any (array[1, 3]), g * 1.5 from sq group by nullif(g, 1), g = any (array[1, 3]), g * {{1.5|1.50}};
select distinct rank() over (order by g nulls last) from sq order by rank() over (order by g nulls last);
select distinct id + (select 1) from sq order by id + (select 1);
select (select s.k), count(*) from (select {{g|g + id}} as k from sq) s group by {{s.k|rollup (s.k)}};
select id, n, count(*) from sq group by grouping sets ((id, g), {{(id)|(g)}});
select g, n, x is null, count(*) from sq group by {{distinct|all}} rollup (g, n), rollup (g, x is null);
select unnest('{9,9,6}'::bigint[]), count(*) from sq group by g, unnest('{9,9,6}'::bigint[]);

-- an aggregate belongs to the nearest query whose columns it reads
select (select {{max(o.id)|max(o.id + i.id)|count(*) filter (where o.id > 2)|max((select o.id))|max(i.id + min(o.id))|max(min(o.id))}} from sq i where i.id = 1) as m from sq o {{|group by g}};
select g from sq o group by g having exists (select from sq i where i.id = sum(o.id));
select g, (select grouping(g))::bigint from sq group by {{g|rollup (g)}};
select id from sq o where id = (select max(o.id));
select 1 from sq o, lateral (select max(o.id)) s;
select id, (select max(o.id)) from sq o;
select (select max(o.id)) from sq o group by 1;
select max((select max(o.id))) from sq o;
select id, (select x::text) from sq;

-- volatile and set-returning calls follow the sort
create sequence sq_numbers;
select id, nextval('sq_numbers') from sq order by n {{|limit 2|limit 2 offset 1}};
select count(*) from (select nextval('sq_numbers') from sq) s;
select count(*) from sq a, sq b where nextval('sq_numbers') % 5 = 0;
with w as (select nextval('sq_numbers') as k) select id, (select k + id from w) from sq;
select a - a from (select (select nextval('sq_numbers') where id = id) as a from sq) s;
select currval('sq_numbers');
select {{|distinct on (g)}} g, id, generate_series(1, id) from sq order by g nulls last, id desc {{|limit 4|offset 2}};
select id, (select count(*) from sq i where i.id < o.id) from sq o order by n limit 2 offset {{0|2}};
select generate_series(1, generate_series(1, id)), generate_series(id, 3) from sq;
select g, count(*) + generate_series(1, max(id)), (select g) + generate_series(1, 2) from sq group by g;
select count(*) from (select {{union|union all|intersect|except}} select) s;
drop sequence sq_numbers;
drop view sq_sorted;
drop table sq;
