-- Conditions that the planner rewrites, or answers by an index.
create table ir (id bigint primary key, a bigint, b bigint, c bigint, d date, t timestamp, z timestamptz);
insert into ir select g, nullif(g % 7, 6), nullif(g % 11, 10), g % 13, date '2021-03-01' + (g / 4)::int,
  timestamp '2021-03-20' + g * interval '30 minutes', timestamptz '2021-10-20 00:00+00' + g * interval '30 minutes' from generate_series(1, 1200) g;
insert into ir values (0, null, null, null, null, null, null), (-1, 0, 0, 0, 'infinity', 'infinity', 'infinity'), (-2, 0, 0, 0, '-infinity', '-infinity', '-infinity');
create index ir_abc on ir (a, b, c);
create index ir_bc on ir (b desc, c desc, a);
create index ir_d on ir (d);
create index ir_t on ir (t desc);
create index ir_z on ir (z);
create table ir_span (id bigint primary key, low bigint, high bigint, since timestamp);
insert into ir_span values (1, 5, 9, '2021-04-01 12:00'), (2, 9, 5, '2021-05-01'), (3, null, 4, null), (4, 1195, 3000, '2030-01-01'), (5, 5, 5, '2021-03-01');

select count(*), sum(id) from ir where {{(a, b, c)|(b, c, a)|(a, c, b)}} {{<|<=|>|>=}} {{(3, 4, 5)|(3, null, 5)|(null, 1, 1)|(3, 4, null)|(3, c, 1)|(3, 4.5, 1)}};
select count(*), sum(id) from ir where {{a = 2|a >= 3|b >= 4|(b, c) < (6, 2)}} and (4, 5) {{<|>=}} (b, c);
select a, b, c from ir where (a, b, c) > (3, 9, 11) order by a nulls first, b nulls first, c nulls first limit 9;
select a, b, c from ir where (a, b, c) < (3, 0, 2) order by a desc nulls last, b desc nulls last, c desc nulls last limit 9;

set timezone = 'Europe/Berlin';
select count(*), sum(id) from ir where {{d|t|z}} {{<|<=|=|>|>=}}
  {{date '2021-03-28'|date '2021-10-31'|timestamp '2021-10-31 02:30'|timestamp '2021-04-01'|timestamptz '2021-03-28 02:00+00'|timestamptz '2021-03-31 22:00+00'|date 'infinity'|timestamp '-infinity'|date '400000-01-01'|null::timestamp}};
select count(*) from ir where date '2021-04-01' + interval '1 month' {{>|<=|=}} d;
reset timezone;

select s.id, count(r.id), sum(r.id) from ir_span s {{join|left join}} ir r
  on {{r.id between s.low and s.high|r.id > s.low and r.id < s.high and r.c <> s.id + 5|r.a = s.id and r.b < s.high|r.id in (s.low, s.high)|r.id = any (array[s.low, s.high])|r.d >= s.since and r.d < s.since + interval '2 days'|(r.a, r.b) > (s.low, s.id)}} group by s.id;
select count(*), sum(r.id) from ir_span s {{join|left join|right join}} ir r
  on {{r.a = s.id and r.b = 1 or s.id = r.a and s.low = 5|r.a = s.id or r.a = s.id and r.b = 2|r.id = 7 and s.id = 1 or r.id = 9 and s.low is null|r.id = 7 and s.id = 1 or s.id = 2|not (r.a = s.id and r.b = 1 or r.a = s.id and r.c = 2)}};
select count(*), sum(id) from ir where {{id|a}} {{=|>|in|not in}} (select {{max(low) from ir_span|low from ir_span|low from ir_span where id > 9|low from ir_span order by id limit 1}});
select id, (select count(*) from ir where id in (select low from ir_span i where i.id <= s.id)) from ir_span s;
select r.id, s.id from {{ir|(select * from ir)}} r {{join|left join}} ir_span s on s.low = r.c order by r.id {{asc|desc}}, r.c, s.id desc limit 20;
select r.id from ir r {{left|right|full}} join ir_span s on s.low = r.c where {{true|s.id is null}} order by r.id desc nulls last limit 20;
select count(*), sum(r.id) from ir_span x join ir_span y on y.low = x.high join ir r on r.c = y.id and r.b <> x.id;
select count(*), sum(r.id), max(r.t) from ir r where r.c in (select low from ir_span) and {{true|r.b <> 3}};
select id, (select sum(r.id) from ir r where r.c in (select i.id + 0 from ir_span i where i.id < s.id)) from ir_span s;
update ir set c = c + 1 where id in (select low from ir_span) returning id, c;
delete from ir where id = (select max(id) from ir) returning id;

prepare ir_list (bigint, bigint) as select count(*) filter (where c in ($1, $2, 1, 2, 3, 4, 5, 6)), count(*) filter (where c not in ($1, $2, 1, 2, 3, 4, 5, 6)) from ir;
execute ir_list ({{1|9|null}}, {{10|99}});
drop table ir, ir_span;
