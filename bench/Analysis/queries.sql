-- H1 totals by flag
select flag, state, sum(amount), sum(price), sum(price * (1 - rebate)), sum(price * (1 - rebate) * (1 + tax)), avg(amount), avg(price), avg(rebate), count(*)
from line where sent <= date '2018-12-01' - interval '90' day group by flag, state order by flag, state;
-- H2 cheapest vendor
select v.balance, v.name, n.name, a.id from article a, vendor v, stock s, land n, zone z
where a.id = s.article and v.id = s.vendor and a.size = 15 and a.kind like '%metal2' and v.land = n.id and n.zone = z.id and z.name = 'zone 3'
  and s.cost = (select min(s.cost) from stock s, vendor v, land n, zone z where a.id = s.article and v.id = s.vendor and v.land = n.id and n.zone = z.id and z.name = 'zone 3')
order by 1 desc, 2, 4 limit 100;
-- H3 largest unsent orders
select l.ord, sum(l.price * (1 - l.rebate)), o.day from buyer b, orders o, line l
where b.trade = 'trade 1' and b.id = o.buyer and l.ord = o.id and o.day < date '2015-03-15' and l.sent > date '2015-03-15'
group by l.ord, o.day order by 2 desc, 1 limit 10;
-- H4 late orders
select urgency, count(*) from orders o where day >= date '2013-07-01' and day < date '2013-07-01' + interval '3' month
  and exists (select * from line where ord = o.id and promised < arrived) group by urgency order by urgency;
-- H5 home trade
select n.name, sum(l.price * (1 - l.rebate)) from buyer b, orders o, line l, vendor v, land n, zone z
where b.id = o.buyer and l.ord = o.id and l.vendor = v.id and b.land = v.land and v.land = n.id and n.zone = z.id and z.name = 'zone 2'
  and o.day >= date '2014-01-01' and o.day < date '2014-01-01' + interval '1' year group by n.name order by 2 desc;
-- H6 cost of rebates
select sum(price * rebate) from line where sent >= date '2014-01-01' and sent < date '2014-01-01' + interval '1' year and rebate between 0.05 and 0.07 and amount < 24;
-- H7 trade of two lands
select origin, goal, yr, sum(worth) from (
  select n1.name as origin, n2.name as goal, extract(year from l.sent) as yr, l.price * (1 - l.rebate) as worth from vendor v, line l, orders o, buyer b, land n1, land n2
  where v.id = l.vendor and o.id = l.ord and b.id = o.buyer and v.land = n1.id and b.land = n2.id and l.sent between date '2015-01-01' and date '2016-12-31'
    and (n1.name = 'land 6' and n2.name = 'land 7' or n1.name = 'land 7' and n2.name = 'land 6')) s group by 1, 2, 3 order by 1, 2, 3;
-- H8 market share
select yr, sum(case when origin = 'land 2' then worth else 0 end) / sum(worth) from (
  select extract(year from o.day) as yr, l.price * (1 - l.rebate) as worth, n2.name as origin from article a, vendor v, line l, orders o, buyer b, land n1, land n2, zone z
  where a.id = l.article and v.id = l.vendor and l.ord = o.id and o.buyer = b.id and b.land = n1.id and n1.zone = z.id and z.name = 'zone 1' and v.land = n2.id
    and o.day between date '2015-01-01' and date '2016-12-31' and a.kind = 'grade1 finish2 metal3') s group by yr order by yr;
-- H9 profit by land
select n.name, extract(year from o.day), sum(l.price * (1 - l.rebate) - s.cost * l.amount) from article a, vendor v, line l, stock s, orders o, land n
where v.id = l.vendor and s.vendor = l.vendor and s.article = l.article and a.id = l.article and o.id = l.ord and v.land = n.id and a.name like '%shade7 %'
group by 1, 2 order by 1, 2 desc;
-- H10 buyers who send back
select b.id, b.name, sum(l.price * (1 - l.rebate)), b.balance, n.name, b.phone from buyer b, orders o, line l, land n
where b.id = o.buyer and l.ord = o.id and o.day >= date '2013-10-01' and o.day < date '2013-10-01' + interval '3' month and l.flag = 'flag 2' and b.land = n.id
group by b.id, b.name, b.balance, b.phone, n.name order by 3 desc, 1 limit 20;
-- H11 valuable stock
select s.article, sum(s.cost * s.amount) from stock s, vendor v, land n where s.vendor = v.id and v.land = n.id and n.name = 'land 7' group by s.article
having sum(s.cost * s.amount) > (select sum(s.cost * s.amount) * 0.005 from stock s, vendor v, land n where s.vendor = v.id and v.land = n.id and n.name = 'land 7')
order by 2 desc, 1;
-- H12 ways and delays
select way, sum(case when urgency = 'level 0' or urgency = 'level 1' then 1 else 0 end), sum(case when urgency <> 'level 0' and urgency <> 'level 1' then 1 else 0 end)
from orders, line where id = ord and way in ('way 2', 'way 5') and promised < arrived and sent < promised
  and arrived >= date '2014-01-01' and arrived < date '2014-01-01' + interval '1' year group by way order by way;
-- H13 buyers by their orders
select n, count(*) from (select b.id, count(o.id) as n from buyer b left join orders o on b.id = o.buyer and o.note not like '%special%wishes%' group by b.id) s
group by n order by 2 desc, 1 desc;
-- H14 share of a grade
select 100.00 * sum(case when a.kind like 'grade5%' then l.price * (1 - l.rebate) else 0 end) / sum(l.price * (1 - l.rebate)) from line l, article a
where l.article = a.id and l.sent >= date '2015-09-01' and l.sent < date '2015-09-01' + interval '1' month;
-- H15 best vendor
with earned as (select vendor, sum(price * (1 - rebate)) as total from line where sent >= date '2016-01-01' and sent < date '2016-01-01' + interval '3' month group by vendor)
select id, name, total from vendor v, earned e where v.id = e.vendor and total = (select max(total) from earned) order by id;
-- H16 vendors of a kind
select brand, kind, size, count(distinct s.vendor) from stock s, article a
where a.id = s.article and brand <> 'brand 4' and kind not like 'grade2 finish1%' and size in (2, 7, 11, 20, 28, 33, 41, 50)
  and s.vendor not in (select id from vendor where note like '%many%complaints%') group by 1, 2, 3 order by 4 desc, 1, 2, 3;
-- H17 small amounts
select sum(l.price) / 7.0 from line l, article a where a.id = l.article and brand = 'brand 23' and pack = 'pack 3'
  and l.amount < (select 0.2 * avg(amount) from line where article = a.id);
-- H18 large orders
select b.name, o.id, o.day, o.total, sum(l.amount) from buyer b, orders o, line l
where o.id in (select ord from line group by ord having sum(amount) > 185) and b.id = o.buyer and o.id = l.ord group by 1, 2, 3, 4 order by 4 desc, 2 limit 100;
-- H19 three offers
select sum(l.price * (1 - l.rebate)) from line l, article a
where (a.id = l.article and brand = 'brand 12' and pack in ('pack 1', 'pack 2', 'pack 3') and amount between 1 and 11 and size between 1 and 5 and way in ('way 0', 'way 1'))
   or (a.id = l.article and brand = 'brand 23' and pack in ('pack 4', 'pack 5', 'pack 6') and amount between 10 and 20 and size between 1 and 10 and way in ('way 0', 'way 1'))
   or (a.id = l.article and brand = 'brand 3' and pack in ('pack 7', 'pack 8', 'pack 9') and amount between 20 and 30 and size between 1 and 15 and way in ('way 0', 'way 1'));
-- H20 surplus stock
select v.name from vendor v, land n where v.land = n.id and n.name = 'land 3' and v.id in (
  select s.vendor from stock s where s.article in (select id from article where name like 'tint5 %') and s.amount > (
    select 0.5 * sum(l.amount) from line l where l.article = s.article and l.vendor = s.vendor and sent >= date '2014-01-01' and sent < date '2014-01-01' + interval '1' year))
order by 1;
-- H21 the only late vendor
select v.name, count(*) from vendor v, line l, orders o, land n
where v.id = l.vendor and o.id = l.ord and o.state = 'done' and l.arrived > l.promised and v.land = n.id and n.name = 'land 20'
  and exists (select * from line x where x.ord = l.ord and x.vendor <> l.vendor)
  and not exists (select * from line y where y.ord = l.ord and y.vendor <> l.vendor and y.arrived > y.promised) group by v.name order by 2 desc, 1 limit 100;
-- H22 buyers without orders
select code, count(*), sum(balance) from (
  select substring(phone from 1 for 2) as code, balance from buyer b where substring(phone from 1 for 2) in ('11', '14', '19', '22', '26', '27', '33')
    and balance > (select avg(balance) from buyer where balance > 0 and substring(phone from 1 for 2) in ('11', '14', '19', '22', '26', '27', '33'))
    and not exists (select * from orders where buyer = b.id)) s group by code order by code;
-- DS1 refunds above the shop's mean
with back as (select r.buyer, r.shop, sum(r.paid) as total from refund r, calendar c where r.day = c.id and c.yr = 2016 group by 1, 2)
select b.name from back x, shop s, buyer b where x.total > (select avg(total) * 1.2 from back y where x.shop = y.shop) and s.id = x.shop and s.land = 1 and x.buyer = b.id
order by 1 limit 100;
-- DS2 star join
select c.yr, a.brand, sum(s.paid) from calendar c, sale s, article a where c.id = s.day and s.article = a.id and a.size = 28 and c.mon = 11
group by 1, 2 order by 1, 3 desc, 2 limit 100;
-- DS3 rollup with ranks
select a.brand, a.pack, sum(profit) / sum(paid), grouping(a.brand, a.pack), rank() over (partition by grouping(a.brand, a.pack) order by sum(profit) / sum(paid))
from sale s, calendar c, article a, shop p where c.yr = 2015 and c.id = s.day and a.id = s.article and p.id = s.shop and p.land in (0, 1, 2)
group by rollup (a.brand, a.pack) order by 4 desc, 5, 1 nulls last, 2 nulls last limit 100;
-- DS4 weeks of two channels
with weeks as (select week, sum(case when weekday = 0 then paid end) as early, sum(case when weekday = 5 then paid end) as late
  from (select day, paid from sale union all select day, paid from web_sale) s, calendar c where c.id = s.day group by week)
select x.week, round(x.early / y.early, 2), round(x.late / y.late, 2) from weeks x, weeks y where x.week = y.week - 52 order by 1;
-- DS5 growth by channel
with years as (select buyer, yr, sum(paid) as total, 's' as channel from sale s join calendar c on c.id = s.day group by 1, 2
  union all select buyer, yr, sum(paid), 'w' from web_sale s join calendar c on c.id = s.day group by 1, 2)
select a.buyer from years a, years b, years c, years d where a.buyer = b.buyer and a.buyer = c.buyer and a.buyer = d.buyer
  and a.channel = 's' and b.channel = 's' and c.channel = 'w' and d.channel = 'w' and a.yr = 2015 and b.yr = 2016 and c.yr = 2015 and d.yr = 2016
  and d.total / c.total > b.total / a.total order by 1 limit 100;
-- DS6 buyers of both channels
select count(*) from (select distinct b.name, c.week from sale s, calendar c, buyer b where s.day = c.id and s.buyer = b.id and c.yr = 2017
  intersect select distinct b.name, c.week from web_sale s, calendar c, buyer b where s.day = c.id and s.buyer = b.id and c.yr = 2017) x;
-- DS7 EXISTS behind OR
select trade, count(*), avg(balance) from buyer b where land in (1, 5, 9)
  and exists (select * from sale s, calendar c where s.buyer = b.id and s.day = c.id and yr = 2016 and mon < 4)
  and (exists (select * from web_sale s, calendar c where s.buyer = b.id and s.day = c.id and yr = 2016 and mon < 4)
    or exists (select * from refund s, calendar c where s.buyer = b.id and s.day = c.id and yr = 2016 and mon < 4)) group by trade order by trade;
-- DS8 months off the mean
select * from (select brand, shop, mon, sum(paid) as total, avg(sum(paid)) over (partition by brand, shop) as mean
  from article a, sale s, calendar c where s.article = a.id and s.day = c.id and yr = 2018 group by 1, 2, 3) x
where abs(total - mean) / mean > 0.1 order by total - mean, 1, 2, 3 limit 100;
-- DS9 full join of channels
with x as (select buyer, article from sale s, calendar c where s.day = c.id and yr = 2015 group by 1, 2),
  y as (select buyer, article from web_sale s, calendar c where s.day = c.id and yr = 2015 group by 1, 2)
select count(*) filter (where y.buyer is null), count(*) filter (where x.buyer is null), count(*) from x full join y on x.buyer = y.buyer and x.article = y.article;
-- DS10 bands of amounts
select * from (select avg(paid), count(distinct paid) from sale where amount between 1 and 5 and (paid between 10 and 40 or profit between 5 and 25)) a,
  (select avg(paid), count(distinct paid) from sale where amount between 6 and 10 and (paid between 90 and 120 or profit between 30 and 50)) b,
  (select avg(paid), count(distinct paid) from sale where amount between 11 and 15 and (paid between 140 and 170 or profit between -9 and 11)) c;
-- DS11 sales less refunds
select p.name, a.brand, sum(s.paid - coalesce(r.paid, 0)) from sale s left join refund r on r.sale = s.id, shop p, article a, calendar c
where a.price between 1000 and 1100 and a.id = s.article and s.shop = p.id and s.day = c.id
  and c.day between date '2016-03-11' - interval '30' day and date '2016-03-11' + interval '30' day group by 1, 2 order by 1, 2 limit 100;
-- DS12 dear articles by land
select b.land, count(*) from buyer b, sale s, calendar c, article a where b.id = s.buyer and s.day = c.id and s.article = a.id
  and c.week = (select max(week) from calendar where yr = 2015 and mon = 1) and a.price > 1.2 * (select avg(price) from article x where x.pack = a.pack)
group by 1 having count(*) >= 2 order by 2, 1;
