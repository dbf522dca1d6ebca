-- macaddr, macaddr8, money, point and xml.
select '{{08:00:2b:01:02:03|08-00-2B-01-02-03|08002b:010203|08002b-010203|0800.2b01.0203|0800-2b01-0203|08002b010203| 08:00:2b:01:02:03 |08:00:2b:01:02|08:00-2b:01:02:03|x|}}'::{{macaddr|macaddr8}};
select '8:0:2b:1:2:3'::macaddr, '{{08:00:2b:01:02:03:04:05|08002b0102030405|0800.2b01.0203.0405|08:00:2b:01:02:03:04}}'::macaddr8;
select {{trunc(m)|~m|m & '00:ff:00:ff:00:ff'|m < 'ff:00:00:00:00:00'|m::macaddr8|m::text|m::macaddr}} from (select '08:00:2b:01:02:03'::{{macaddr|macaddr8}} m) t;
select '08:00:2b:01:02:03'::macaddr | '00:ff:00:00:00:00', macaddr8_set7bit('00:34:56:ab:cd:ef');
select '08:00:2b:01:02:03:04:05'::macaddr8::macaddr;

select '{{12.5|$1,234.567|-$0.994| - $ 3|(4.00)|7-|.5||$|1.2.3|abc|92233720368547758.07|92233720368547758.08|-92233720368547758.08|999999999999999999999999}}'::money;
select {{m + '1'|m - '20'|m * 3|3 * m|m * 1.5|m / 4|m / 4.0|m / '2'::money|m / 0|m > '12'|m::numeric|m::text|m + 1|m * 'infinity'::float8|m * 9223372036854775807}} from (select '12.50'::money m) t;
select {{12.505|-12.505|7|5000000000|'NaN'::numeric|1e30}}::numeric::money, 7::money, 5000000000::money;
select '1' + 2, sum(1.5), 2 * '3', trunc(2);

select '{{(1,2)|1,2| ( 1.5 , -2e3 ) |(NaN,Infinity)|(1,2|(1)|(1,2,3)|(a,b)|(1e999,0)}}'::point;
select p {{<->|+|-|*|/|~=|<>|<<|>>}} q from (values (point(1, 2), point(4, 6)), (point(1, 2), point(1, 2.0000001))) t (p, q);
select point(1, 2) / point(0, 0);
select p[{{0|1|2|null}}] from (select point(1.5, 2) p) t;
select {{p = p|distinct p|min(p)}} from (select point(1, 2) p) t;

select '{{<a>1</a>|text|<a/><b/>|<a b="1">&amp;</a>|<p:a/>|<?xml version="1.0"?><a/>|<?xml version="1.0" standalone="yes"?><a/>|<!DOCTYPE a><a/>|<a>|<a></b>|<a>&none;</a>|<a b="1" b="2"/>|}}'::xml;
select '<?xml version="1.0"?><a/>'::xml::text;
select xml_is_well_formed{{|_content|_document}}('{{<a/>|text|<a>}}');
select x = x from (select '<a/>'::xml x) t;

create table rt (id int primary key, mac macaddr unique, wide macaddr8, price money, place point, note xml, prices money[]);
create index on rt (price);
insert into rt values (1, '08:00:2b:01:02:03', '08:00:2b:01:02:03', 12.5, '(1,2)', '<a>é</a>', '{1,-2.5}'), (2, 'ff:00:00:00:00:01', null, '-3', point(0, 0), 'x', null), (3, null, null, 0, null, null, '{}');
insert into rt (id, mac) values (4, '08002b010203');
select * from rt order by id;
select id from rt where price {{>|<|=}} '0' order by price;
select sum(price), min(price), max(price), count(distinct mac) from rt;
select price, sum(price) over (order by price) from rt order by 1;
select id from rt where place is not null order by place <-> point(1, 1);
select to_json(rt) from rt where id = 1;
create table rt_copy as table rt;
select format_type(atttypid, atttypmod) from pg_attribute where attrelid = 'rt_copy'::regclass and attnum > 0 order by attnum;
select data_type, udt_name from information_schema.columns where table_name = 'rt' order by ordinal_position;
select 'xml'::regtype, 'money'::regtype, 'point'::regtype::oid, '_macaddr'::regtype;
drop table rt, rt_copy;
