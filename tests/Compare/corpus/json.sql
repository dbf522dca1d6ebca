-- Every way from text to json and jsonb checks the text; jsonb compares by value.
create table doc (id int primary key, b jsonb default '{"z":1,"a":2}', j json, n name, c "char");
insert into doc (id, {{b|j}}) values (0, {{'{bad'|''|'[1,]'|'01'|'"\x"'|'1 2'|'nul'}});
insert into doc (id, b) values (0, {{'"\ud83d"'|'"\ude04x"'|'"\u0000"'}});
insert into doc values (1, '{"b":2,"a":1}', '{"b":2,"a":1}', 'a123456789b123456789c123456789d123456789e123456789f123456789g123456789', 'xyz');
insert into doc values (2, '{"a":1.0, "b":0, "b":2}', '"\ud83d"', 'n', 'x');
insert into doc (id) values (3);
prepare put as insert into doc (id, b) values ($1, $2);
execute put (4, {{'[1,  2e1]'|'[1'}});
select * from doc;
select id from doc where b {{=|<>|<|>=|is distinct from}} '{"b":2.00,"a":1}';
select id from doc where b in ('[1.0,20]', '{"b":2,"a":1}');
select count(distinct b) from doc;
select x.id, y.id from doc x {{join|full join}} doc y on x.b = y.b;
select count(*) from doc group by {{b|b || '{"q":1}'|array[b]|b['a']}};
select b @> '{"a":1}', b['z'], count(*) from doc group by b @> '{"a":1}', b['z'];
select j -> 0 from doc;
select v from jsonb_array_elements('[null,[],{},[[]],[null],[1,2],[3],"","a","ab","я",0,-1,-1.5,-10,0.5,0.05,10,9,true,false,{"b":1},{"aa":0},{"a":1,"b":1}]') v order by v;

-- Operators and functions
select {{'[1,{"a":null},"x"]'|'{"a":[1, 2],"0":"z"}'|'5'|'null'}}::{{json|jsonb}} {{-> 0|->> -1|-> 'a'|#> '{a,1}'|#>> '{1,a}'|#> '{}'}};
select {{'["a",1,[2]]'|'{"a":1,"b":[2]}'|'"a"'}}::jsonb {{? 'a'|?& '{a,b}'|@> '"a"'|@> '[[2.0]]'|- 'a'|- 0|- '{a,b}'::text[]|#- '{b,0}'|#- '{a,null}'}};
select jsonb_{{contains|contained|concat}}('{"a":1}', '{"a":1,"b":2}');
select jsonb_{{exists_any|exists_all|delete_path}}('{"a":{"b":1} }', '{a,b}');
select jsonb_{{exists|delete|object_field|object_field_text}}('{"a":"x"}', 'a');
select jsonb_set_lax('{"a":1}', '{a}', {{null|'2'}}, null_value_treatment => {{'delete_key'|'return_target'|'use_json_null'|'raise_exception'|'x'|null}});
select jsonb_set('{}', '{a}', {{'1'|'1', create_if_missing => false|replacement := '2'|path => '{b}'|nothing => '1'|replacement => '1', true}});
select make_interval({{days => 3|1, secs => 1.5|days => 1, days => 2}});
select {{json|jsonb}}_object({{'{}'|'{b,1,a,null}'|array[['a','1'],['b','2']]|'{a}'|'{null,1}'|'{a,b}', '{1,2}'|'{a}', '{1,2}'}});
select {{json|jsonb}}_build_object({{true|1.5|timestamp '2020-01-02 03:04'|array[1]|row(1)|'1'::json|null}}, 1);
select {{json_build_array|jsonb_build_object|concat|num_nulls}}(variadic {{array[1,2]|array['a',null]|null::text[]|'{}'::int[]}});
select jsonb_extract_path('{"a":[7]}', variadic array['a','0']), format('%s-%s', variadic array[1,2]);
select row_to_json(row(1, array[2,3]), {{true|false}}), array_to_json(array[[1,2],[3,4]], true);
select row_to_json(jsonb_each('{"a":1}'));
select e -> 'a', to_json(e) from jsonb_array_elements('[{"a":1}]') e;
select {{'1.5'|'true'|'"1"'|'1e30'}}::jsonb::{{int|real|numeric|bool}};

-- Rows of JSON
select * from {{json|jsonb}}_to_record({{'{"a":1}'|'{"a":"1"}'|'{"a":[1, null]}'|'{"a":[[1],[2]]}'|'{"a":[[1],2]}'|'{"a":"{3}"}'|'{}'|'[]'|null}}) t(a {{int|text|jsonb|int[]|numeric(4,1)}});
select * from {{json|jsonb}}_to_recordset({{'[{"a":1,"b":"x"},{"a":2}]'|'[]'|'[1]'|'{}'|null}}) as (a int, b text);
select * from json_to_record('{}') {{t|t(a int, a text)}};
select id, t.* from doc left join jsonb_to_record(case when id < 4 then b end) t(a numeric) on a = 1;
select * from {{json|jsonb}}_populate_record({{null|row(9, '1', '2', 'n', 'c')|'(9,1,,"a ""b",c)'|row(1)|'(1)'}}::doc, '{"b":[1,2],"c":null}');
select (jsonb_populate_record(doc, '{"n":"new"}')).n from doc;
insert into doc select * from json_populate_recordset(null::doc, '[{"id":5},{"id":6,"b":3}]') returning *;
select json_populate_recordset(row(1), '[{"f1":2},{}]');
create view doc_rows as select * from jsonb_to_recordset('[{"a":1}]') t(a int);
select * from doc_rows;
drop view doc_rows;

-- Subscripts
select id, b{{['a']|[0]|[-1]|['1']|[null]|[id - 4]|['a']['b']|[1:2]|[1.5]}} from doc;
update doc set b{{['a']|['n']['m']|['list'][2]|['list'][-1]|['list'][-9]|['list']['x']|['a']['b']|[null]}} = '7' where id = 1 returning b;
update doc set b[3] = null, b[4]['k'] = '"v"' where id = {{3|4|5}} returning b;
insert into doc (id, b['a'], b['b']) values (7, '1', '2') returning b;
drop table doc;

-- "char" is one byte
select {{'é'|'\101'|'\377'|''|'😀'}}::"char", 'é'::text::"char";
select 65::"char", 'é'::"char"::int;

-- Text search
select {{json|jsonb}}_to_tsvector('english', '{"pets":["running dogs",12,true,null],"a":"cat"}', {{'"all"'|'["key","numeric"]'|'"boolean"'|'"string"'|'[]'|'{}'|'["x"]'}});
select ts_headline('english', '{"pets":["running dogs",12],"a":"cat"}'::{{json|jsonb}}, {{'dog'::tsquery|'cat'::tsquery, 'StartSel=<, StopSel=>'}});
select '{"a": [{}, 2], "b": {"c": 1}, "a": [], "b": {"c": 3}, "b": 4}'::json {{#>|#>>}} {{'{a,0}'|'{a}'|'{b,c}'|'{b,d}'|'{}'}};
