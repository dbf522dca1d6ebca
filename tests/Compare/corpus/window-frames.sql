create table wf (id int primary key, g int, k bigint, f float8, n numeric, d date, t time);
insert into wf values (1, 1, -9223372036854775807, '-infinity', 1.5, '2024-01-01', '00:30'), (2, 1, 2, 1, 2, '2024-01-03', '01:00'),
  (3, 2, 2, 2.5, 2.0, '2024-01-03', '12:00'), (4, 2, 4, 'infinity', 7, '2024-01-09', '23:00'),
  (5, 2, 9223372036854775806, 'nan', 8, '2024-02-01', '23:45'), (6, 4, null, null, null, null, null);

select id, first_value(g) over w, last_value(g) over w, nth_value(g, 2) over w, sum(id) over w from wf
  window w as (order by {{id rows|g groups|g desc range}} between {{unbounded preceding|1 preceding|current row}} and {{current row|1 following|unbounded following}}
  exclude {{no others|current row|group|ties}});
select id, sum(id) over (order by {{k|f|n}} {{nulls last|desc nulls last}} range between {{2 preceding and 3 following|3 preceding and 2 preceding|2 following and 5 following|1.5 preceding and current row|-1 preceding and current row|null preceding and current row}}) from wf;
select id, sum(id) over (order by f {{asc|desc}} nulls last range between {{'inf'|'nan'}} preceding and 'inf' {{preceding|following}}) from wf;
select id, sum(id) over (order by {{d|t}} {{asc|desc}} nulls first range between {{'2 hours'|'120 hours'|'-1 hour'|1}} preceding and '1 hour' following) from wf;
select id from wf where d is not distinct from timestamp '2024-01-03';
select {{sum(g order by id) over ()|sum(rank() over ()) over ()|rank()|sum(g) over (rows g preceding)|sum(g) over (order by d::text range 1 preceding)|sum(g) over (w)|ntile(g + 1) over (order by id)}} from wf window w as (rows 1 preceding);
select sum(g) over w from wf window {{w as (w)|w as (v), v as (w)|w as (), v as (u)}};
select count(*) over (partition by generate_series(1, g)) from wf;

select {{rank|dense_rank|percent_rank|cume_dist}}({{2|2.5|null|'4'}}) within group (order by k {{nulls first|desc nulls last|nulls last}}) from wf where {{true|false}};
select g, rank({{g, 4|id, 4|1|true, 1}}) within group (order by g, id desc) filter (where id > 1) from wf group by g;
select percentile_disc(array[[0.1, null], [0.5, 1]] {{|order by g}}) within group (order by id) from wf;
select g, rank(g) within group (order by id nulls last), percentile_disc(g / 4.0) within group (order by id) from wf group by rollup (g);
select covar_pop(f, 1), regr_sxx(1, f), regr_syy(1, f) from wf group by id;
select array_agg(distinct -k), string_agg(distinct (9 - g)::text, ',') from wf;
select array_agg(distinct g order by {{g desc|id}}) from wf;
select {{generate_series(distinct 1, 2)|generate_series(1, 2) filter (where false)|coalesce(generate_series(1, 2), 0)|case when g > 1 then generate_series(1, 2) end}} from wf;
select id from wf order by id using {{<|>|=}};
select g from wf {{|order by g}} fetch first 1 row with ties;
drop table wf;
select t, {{count(*)|max(t)|count(*) filter (where t > '2024-01-01')|first_value(t)}} over (order by t {{asc|desc}} range between interval '1 month' preceding and interval '1 month' following {{|exclude current row}})
  from (values (timestamp '2023-01-30 23:00'), ('2023-01-31 12:00'), ('2023-02-28 18:00'), ('2023-03-30 23:00'), ('2023-03-31 12:00')) x (t);
