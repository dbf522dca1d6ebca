-- Each kind of join with each kind of source on a side that may find no partner.
create table oj_a (id bigint primary key, v bigint);
create table oj_b (id bigint primary key, v bigint);
create table oj_c (id bigint, v bigint);
insert into oj_a values (1, 10), (2, 20), (3, null), (5, 1);
insert into oj_b values (1, 10), (2, null), (4, 40);
insert into oj_c values (2, 5), (3, 6), (3, null), (null, null);
create view oj_view as select id, coalesce(v, 0) as v from oj_c;

select a.id, x.id, x.v, x::text, row_to_json(x)::text, x is null from oj_a a {{join|left join|right join|full join}}
  {{oj_b|oj_c|oj_view|(select * from oj_c)|(select id, 7::bigint from oj_b)|(select id, case when v is null then id end from oj_c)|(select id, (select count(*) from oj_a where v = c.v) from oj_c c)|(select id, count(*) from oj_c group by id)|(select * from oj_b union all select null, null)|(values (1::bigint, 2::bigint), (null, null))|(select 2::bigint, 9::bigint)|unnest(array[1, 4, null]::bigint[], array[7, null]::bigint[])|(select k.id, k.v from (select id, 1::bigint as v from oj_b) k left join oj_c using (id))|(oj_b full join oj_c using (id, v))}} x (id, v)
  on {{x.id = a.id|coalesce(x.id, 5) = a.id|false}};
select a.id, count(x), count(x.*), count(x.v), count(*) from
  {{oj_b|oj_c|oj_view|(select * from oj_c)|(select id, 7::bigint from oj_b)|(select id, case when v is null then id end from oj_c)|(select id, (select count(*) from oj_a where v = c.v) from oj_c c)|(select id, count(*) from oj_c group by id)|(select * from oj_b union all select null, null)|(values (1::bigint, 2::bigint), (null, null))|(select 2::bigint, 9::bigint)|unnest(array[1, 4, null]::bigint[], array[7, null]::bigint[])|(select k.id, k.v from (select id, 1::bigint as v from oj_b) k left join oj_c using (id))|(oj_b full join oj_c using (id, v))}} x (id, v)
  {{join|left join|right join|full join}} oj_a a on coalesce(x.id, 5) = a.id group by a.id;
select a.id, x.v, (select x::text), c.v from oj_a a {{join|left join|right join|full join}} (
  {{oj_b|oj_c|oj_view|(select * from oj_c)|(select id, 7::bigint from oj_b)|(select id, case when v is null then id end from oj_c)|(select id, (select count(*) from oj_a where v = c.v) from oj_c c)|(select id, count(*) from oj_c group by id)|(select * from oj_b union all select null, null)|(values (1::bigint, 2::bigint), (null, null))|(select 2::bigint, 9::bigint)|unnest(array[1, 4, null]::bigint[], array[7, null]::bigint[])|(select k.id, k.v from (select id, 1::bigint as v from oj_b) k left join oj_c using (id))|(oj_b full join oj_c using (id, v))}} x (id, v)
  {{join|left join|right join|full join}} oj_c c on c.id = x.id) on x.id = a.id;
select a.id, x.v from oj_a a {{join|left join|right join|full join}}
  {{oj_b|oj_c|oj_view|(select * from oj_c)|(select id, 7::bigint from oj_b)|(select id, case when v is null then id end from oj_c)|(select id, (select count(*) from oj_a where v = c.v) from oj_c c)|(select id, count(*) from oj_c group by id)|(select * from oj_b union all select null, null)|(values (1::bigint, 2::bigint), (null, null))|(select 2::bigint, 9::bigint)|unnest(array[1, 4, null]::bigint[], array[7, null]::bigint[])|(select k.id, k.v from (select id, 1::bigint as v from oj_b) k left join oj_c using (id))|(oj_b full join oj_c using (id, v))}} x (id, v)
  on x.id = a.id where {{x.v is null|x.v > 1|(x.v is not null) is false|x::text is null|a.id = 2}};
with x as {{materialized|not materialized}} (select id, {{v|1::bigint as v}} from oj_c) select a.id, x.v, x::text from oj_a a {{join|left join|right join|full join}} x on coalesce(x.id, 5) = a.id;
select a.id, x::text is null from oj_a a {{join|left join}} pg_namespace x on x.nspname = 'public' and a.id = 1;
select a.id, b.tableoid is null from oj_a a {{join|left join|right join|full join}} oj_b b using (id);

-- inner joins around a left join
select a.id, b.v, c.v from oj_a a left join oj_b b on b.id = a.id join {{oj_c|oj_view|lateral (select a.id, b.v)|lateral (select a.id, a.v)}} c on {{c.id = a.id|c.id = coalesce(b.id, 3)}} where {{true|b.v is null|b.id > 0|c.v is distinct from b.v}};
select a.id, b.v, c.v, d.v from oj_c c left join oj_b d using (id), oj_a a left join oj_b b using (v) where {{c.id = a.id|d.id is not distinct from b.id}};

-- laterals
select a.id, b.id, l.w from oj_a a {{join|left join|right join|full join}} {{oj_b|(select id, v from oj_b)}} b on a.id = b.id {{join|left join}} lateral
  {{(select a.v)|(select a.v from oj_b where id = a.id)|(select coalesce(b.v, a.id) from oj_c)|(select max(v) from oj_c where id = b.id)|generate_series(2, a.id)|(values (a.v), (b.v))|(select * from (select b.v) s)}} l (w)
  on {{true|l.w = b.v}};
select a.id, b.id, l.w, c.v from oj_a a, oj_b b, lateral
  {{(select a.v)|(select a.v from oj_b where id = a.id)|(select coalesce(b.v, a.id) from oj_c)|(select max(v) from oj_c where id = b.id)|generate_series(2, a.id)|(values (a.v), (b.v))|(select * from (select b.v) s)}} l (w)
  {{join|left join|right join|full join}} oj_c c on c.id = l.w where l.w is distinct from b.id;
select x.id from (select a.id, b.v from oj_a a {{join|left join|right join|full join}} oj_b b on b.id = a.id) x, oj_c where {{exists|not exists}} (select 1 from oj_a y where y.v {{<=|=}} x.v);
select s.n, s.n + 1 from (select (select count(*) from oj_a a {{join|left join|right join|full join}} (select id, 1 as one from oj_b) x using (id) where x.one = 1 and a.id <= c.id) as n from oj_c c) s where s.n > 0;

-- aliases of joins
select {{*|j.*|j.id|j::text|j.v|j.nothing}} from (oj_a {{join|left join|right join|full join}} oj_b using (id)) {{j|j (id, v, w)|j (a, b, c, d)}};
select {{*|u.*|u.id, oj_a.v|u::text|u.v}} from oj_a {{join|left join|right join|full join}} oj_b using (id) as u;
select * from oj_a a join oj_b b using (id) as a;
select * from oj_a a join (oj_b a cross join oj_c) j (p, q, r, s) on a.id = p;
drop view oj_view;
drop table oj_a, oj_b, oj_c;
