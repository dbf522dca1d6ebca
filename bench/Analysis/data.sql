-- A wholesaler with 60,000 order lines and a retailer with 60,000 sales.
-- Values are squares modulo large primes: scattered, and the same on every server.
create table dice (n bigint primary key, a bigint, b bigint, c bigint, d bigint, e bigint);
insert into dice select n, x * x % 1000003, x * x % 999983, x * x % 999979, x * x % 999961, x * x % 999959
  from (select g as n, g::bigint * 7919 + 104729 as x from generate_series(0, 59999) g) s;

create table zone (id bigint primary key, name text);
create table land (id bigint primary key, name text, zone bigint);
create table vendor (id bigint primary key, name text, land bigint, balance numeric(12,2), note text);
create table buyer (id bigint primary key, name text, land bigint, phone text, balance numeric(12,2), trade text);
create table article (id bigint primary key, name text, brand text, kind text, size bigint, pack text, price numeric(12,2));
create table stock (article bigint, vendor bigint, amount bigint, cost numeric(12,2), primary key (article, vendor));
create table orders (id bigint primary key, buyer bigint, state text, total numeric(12,2), day date, urgency text, note text);
create table line (ord bigint, pos bigint, article bigint, vendor bigint, amount numeric(12,2), price numeric(12,2), rebate numeric(12,2),
  tax numeric(12,2), flag text, state text, sent date, promised date, arrived date, way text, note text, primary key (ord, pos));
insert into zone select n, 'zone ' || n from dice where n < 5;
insert into land select n, 'land ' || n, n % 5 from dice where n < 25;
insert into vendor select n, 'vendor ' || n, n % 25, b * 0.01, case when c % 20 = 0 then 'has many complaints' else 'fine' end from dice where n < 100;
insert into buyer select n, 'buyer ' || n, a % 25, (10 + a % 25) || '-' || b, c * 0.01 - 1000, 'trade ' || d % 5 from dice where n < 1500;
insert into article select n, 'tint' || a % 20 || ' shade' || a / 20 % 20 || ' ware', 'brand ' || b % 25, 'grade' || c % 6 || ' finish' || c / 6 % 5 || ' metal' || c / 30 % 5,
  1 + d % 50, 'pack ' || e % 20, 900 + a % 100000 * 0.01 from dice where n < 2000;
insert into stock select n / 4, (n / 4 + n % 4 * 27) % 100, 1 + a % 9999, 1 + b % 99900 * 0.01 from dice where n < 8000;
insert into orders select n, a % 1000 * 3 / 2, case when b % 2400 < 1200 then 'done' else 'open' end, c * 0.37, date '2012-01-01' + (b % 2400)::int,
  'level ' || d % 5, case when e % 50 = 0 then 'with special wishes' else 'as always, number ' || e end from dice where n < 15000;
insert into line select o.id, n % 4, a % 2000, (a % 2000 + b % 4 * 27) % 100, 1 + c % 50, (1 + c % 50) * (900 + a % 2000 * 0.51), d % 11 * 0.01, e % 9 * 0.01,
  'flag ' || b / 4 % 3, o.state, o.day + (1 + c / 50 % 120)::int, o.day + (30 + d / 11 % 60)::int, o.day + (2 + c / 50 % 120 + e / 9 % 30)::int,
  'way ' || b / 12 % 7, 'a remark on line ' || n from dice join orders o on o.id = n / 4;
create index line_article on line (article, vendor);
create index line_sent on line (sent);
create index orders_buyer on orders (buyer);
create index orders_day on orders (day);
create index stock_vendor on stock (vendor);

create table calendar (id bigint primary key, day date, yr bigint, mon bigint, week bigint, weekday bigint);
create table shop (id bigint primary key, name text, land bigint);
create table sale (id bigint primary key, day bigint, article bigint, buyer bigint, shop bigint, amount bigint, paid numeric(9,2), profit numeric(9,2));
create table web_sale (id bigint primary key, day bigint, article bigint, buyer bigint, amount bigint, paid numeric(9,2));
create table refund (sale bigint primary key, day bigint, buyer bigint, shop bigint, paid numeric(9,2));
insert into calendar select n, day, extract(year from day), extract(month from day), n / 7, n % 7
  from (select n, date '2014-01-01' + n::int as day from dice where n < 1826) s;
insert into shop select n, 'shop ' || n, n % 4 from dice where n < 12;
insert into sale select n, a % 1826, b % 2000, c % 1500, d % 12, 1 + e % 100, 1 + d % 20000 * 0.01, e % 9000 * 0.01 - 30 from dice;
insert into web_sale select n, b % 1826, c % 2000, d % 1500, 1 + a % 100, 1 + e % 20000 * 0.01 from dice where n < 15000;
insert into refund select id, (day + 9) % 1826, buyer, shop, paid from sale where id % 10 = 3;
drop table dice;
