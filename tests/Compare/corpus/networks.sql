-- Addresses and networks.
SELECT '{{10|172.16|224|10.1/16|10.1/24|192.0.2.7|192.0.2.7/24|192.0.2.256|192.0.2.0/33|::|::ffff:192.0.2.7|::1:2|2001:DB8:0:0:1:0:0:1|1:0:2:3:4:5:6:7|1::2::3|fe80::1%1|host}}'::{{inet|cidr}};
CREATE TABLE net_hosts (v inet PRIMARY KEY);
INSERT INTO net_hosts VALUES ('0.0.0.0/0'), ('192.0.2.7'), ('192.0.2.200/24'), ('192.0.2.0/25'), ('192.0.2.1/24'), ('10.9.8.7/8'), ('::1'), ('2001:db8::5/64');
INSERT INTO net_hosts VALUES ('192.0.2.7');
SELECT v, v::text, ARRAY[v], to_json(v)::text, inet_send(v) FROM net_hosts ORDER BY v {{ASC|DESC}};
SELECT v FROM net_hosts WHERE v {{=|<|>=}} '192.0.2.200/24' ORDER BY v;
SELECT a.v, count(DISTINCT b.v) FROM net_hosts a JOIN net_hosts b ON a.v::text::inet > b.v::text::inet GROUP BY a.v;
SELECT v, {{host|family|masklen|broadcast|netmask|hostmask|network|abbrev|cidr|text|~}}(v) FROM net_hosts;
SELECT a.v, b.v FROM net_hosts a JOIN net_hosts b ON a.v {{<<|<<=|>>|>>=|&&|=}} b.v::cidr;
SELECT a.v & b.v, a.v | b.v, inet_merge(a.v, b.v) FROM net_hosts a JOIN net_hosts b ON {{inet_same_family(a.v, b.v)|true}};
SELECT set_masklen(v::{{inet|cidr}}, {{-1|12|64}}) FROM net_hosts;
SELECT {{v + 300|v - 1|v + 5000000000|v - inet '10.0.0.0'|abbrev(v::cidr)}} FROM net_hosts WHERE family(v) = 4;
DROP TABLE net_hosts;
