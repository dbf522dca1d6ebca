-- What PostgreSQL has and this server lacks is refused with 0A000.
create table ms (a int primary key);
-- differs: not-supported
create table ms_child ({{a box|a polygon|a xid8}}); drop table ms_child;
-- differs: not-supported
{{create type ms_range as range (subtype = text); drop type ms_range|select pg_export_snapshot()|select * from ms tablesample system (50)}};
select {{no_such_function(1)|1::no_such_type}};
drop table ms cascade;
