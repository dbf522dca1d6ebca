-- What PostgreSQL has and this server lacks is refused with 0A000.
create table ms (a int primary key);
-- differs: not-supported
create table ms_child () inherits (ms); drop table ms_child;
-- differs: not-supported
{{create type ms_shell; drop type ms_shell|select * from ms tablesample system (50)}};
select {{no_such_function(1)|1::no_such_type}};
drop table ms cascade;
