-- Text forms and constructors
select {{'[1,5]'|' (1,2) '|'(,3]'|'[,]'|'EMPTY'|'["1",\2)'|'[2,2)'|'[3,1]'|'[1,2'|'[1,2,3]'|'[1,2]x'|'[a,b]'|'[1,2147483647]'}}::{{int4range|int8range|numrange}};
select {{'{}'|'{[5,6], empty, [1,2], [3,4)}'|'{(,1),[1,)}'|'{[1,2],}'|'[1,2]'}}::{{int4multirange|nummultirange}};
set timezone = 'Europe/Berlin';
select {{daterange|tsrange|tstzrange}}('2020-02-28', {{'2020-02-29'|'infinity'|null}}, {{'[]'|'()'|'x'|null}});
select int8multirange({{int8range(1, 2)|int8range(3, 4), '[1,3)'|variadic array[int8range(1, 2)]}}), datemultirange();

create table span (id int primary key, r numrange, m nummultirange, a daterange[]);
insert into span values (1, 'empty', '{}'), (2, '[1,3)', '{[1,2),[3,4]}'), (3, '[3,5]', '{(4,5)}'), (4, '(,1]', '{(,0),(9,)}'), (5, '(,)', '{(,)}'), (6, '[1.0,3.0)', '{[2,3)}'), (7, null, null);
update span set a[1] = '[2020-01-01,2020-01-31]' where id = 1;
select *, to_json(r), r::nummultirange, range_merge(m) from span;
select x.id, y.id from span x join span y on x.{{r|m}} {{=|<|>=|@>|<@|&&|<<|>>|&<|&>}} y.{{r|m}};
select x.id, y.id from span x join span y on x.{{r|m}} -|- y.{{r|m}};
select x.id, y.id, x.m {{+|-|*}} y.m from span x, span y;
select r {{+|-|*}} {{'[2,2.5]'|'(5,6)'|'empty'}} from span where id = {{1|2|3|4}};
select id from span where {{1.0|3.0|5.0}} <@ {{r|m}};
select id, {{lower|upper|isempty|lower_inc|upper_inc|lower_inf|upper_inf}}({{r|m}}) from span;
select id from span order by {{r|m}} nulls first, id;
select count(distinct r) from span;
select {{range_agg|range_intersect_agg}}({{r|m}}) from span where id in ({{0|2, 3|2, 4, 7}});
select id, unnest(m), range_merge(r, '[8,9]'), range_overlaps_multirange(r, m), int4range(id, 9) @> id from span;
select rngtypid, rngsubtype, rngmultitypid from pg_range;
drop table span;
