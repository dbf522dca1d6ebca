-- Assignment to elements and slices. Columns keep lower bounds.
create table shelf (id int primary key, a int[], t text[] default '{d}');
insert into shelf values (1, '{1,2,3}'), (2, null), (3, '[0:1]={8,9}'), (4, array[[1,2],[3,4]]), (5, '{}');
update shelf set a{{[2]|[6]|[-1]|[2][1]|[3][1]|[null]|[true]}} = 40 + id where id = {{1|2|3|4}} returning a;
update shelf set a{{[:2]|[1:2]|[2:]|[8:9]|[3:1]|[1:2][1]}} = {{'{5,6,7,8}'|'{0}'|null}} where id = {{1|4|5}} returning a;
select id, a, a[0], a[:1], (a[2:3])[1], array_dims(a) from shelf;
update shelf set {{t[1] = 'x', t[3] = t[1]|(t[2], a[1]) = ('y', 0)|(t[4]) = (select 'z')|t = null, t[1] = 'x'|t[1] = default|id[1] = 1}} where id = 1 returning *;
update shelf set t[o.id] = o.t[1] from shelf o where shelf.id = 2 and o.id = 3 returning shelf.t;
insert into shelf (id, t[2], t[4], a[1:2]) {{values (6, 'b', 'd', '{1,2}')|select 7, 'b', 'd', '{1,2}'}} returning *;
insert into shelf (id, t, t[1]) values (8, null, 'a');
insert into shelf values (6) on conflict (id) do update set t[1] = excluded.t[1] returning *;
merge into shelf s using (values (6), (9)) v(n) on s.id = n when matched then update set t[2] = 'm' when not matched then insert (id, t[2]) values (n, 'n');
select * from shelf;
create view labels as select t as label, id from shelf;
update labels set label[3] = 'v' where id = 6 returning *;
insert into labels (id, label[2]) values ({{6|10}}, 'w') on conflict (id) do update set label[5] = 'c' returning *;
drop view labels;
drop table shelf;

-- Functions
select {{array_position|array_positions|array_remove|array_append|trim_array|array_upper}}({{'[-1:1]={1,2,1}'|'{}'|array[[1],[2]]|null|'{null,1}'}}::int[], {{1|null}});
select array_position(array[1,2,1], 1, {{2|9|null}});
select array_fill(7, {{array[2]|array[2,1], array[0,5]|array[0]|array[2], array[1,1]|array[[1]]|null|array[1,1,1,1,1,1,1]}});
select array_agg(a) from (values ('[0:1]={1,2}'::int[]), ({{'[0:1]={3,4}'|'{3,4}'|'{3}'|null}})) v(a);
select array['[0:1]={1,2}'::int[], {{'[0:1]={3,4}'|'{3,4}'}}];
select width_bucket({{0|3|3.5|9}}, {{array[1,3,5]|array[1,null]|array[[1]]}});
select string_to_table({{'a,b,,c'|''|null}}, {{','|''|null|',', 'b'}});
select generate_subscripts('[3:5]={1,2,3}'::int[], 1, {{true|false}});
select {{'{ {},{a} }'|'{\null,"null", NULL }'|'[1:1]={}'|'{a,}'|'{ {a},b}'}}::text[];

-- Rows, and functions in FROM
select row(v.*, 3), row(v.*) = (1, 'x') from (values (1, 'x')) v(a, b);
with c as (select row(1, 2) r) select (r).f2 from c;
select * from rows from (generate_series(1, {{0|3|null}}), unnest(array['a'], array[1,2]), upper('x'), json_to_record('{"k":1}') as (k int)) {{t|with ordinality t(n)}};
select * from generate_series(1, 2) g, rows from (generate_series(1, g)) r;
select * from unnest(array[row(1, 'a'::text), null]) t({{a int, b text|a int|a text, b text}});
select * from {{generate_series(1, 2) t(a int)|abs(generate_series(1, 2))}};
select * from information_schema._pg_expandarray(array['a']);

-- A NULL field makes written rows unknown; in records it is a value.
select (1,{{null::int|2}}) {{<|<=|=|<>}} ({{1|2|null}},2);
select (date '2020-01-01',1) {{<|<=}} (timestamp '2020-01-01',2);
select a {{=|<|<>|is distinct from}} b from (select row(1,null::int) a, row(1,{{null::int|2}}) b {{offset 0| }}) s;
select x {{=|<}} y from (values (1,null::int)) x, (values (1,null::int)) y;
select (1,(2,null::int)) = (1,(2,null::int));
select r is null, r is not null from (values (row(1,null)),(row(null::int,null))) v(r);
select (1,'a') between (0,'b') and (2,null);
create table pair (id int primary key, v text);
insert into pair values (1, null), (2, 'x');
select x.id, y.id from pair x {{join|left join}} pair y on x {{=|<>|<=}} y;
select id from pair x where x {{in|not in}} (select y from pair y where id = 1);
select id, x = any(array(select y from pair y)), x in (x, null) from pair x;
select x = y from pair x left join pair y on y.id = x.id + 1;
select r in (r, s) from (select row(1, null::int) r, row(2, 2) s) t;
drop table pair;
select g, g = any((select array_agg(i) from generate_series(1, g - 1 + g % 2 * 20) i)::bigint[]) from generate_series(1, 4) g order by 1;
