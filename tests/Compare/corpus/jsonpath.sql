-- The text form
select {{'$.a[*].b'|'STRICT $."a b"[1,2 to last]'|'$.**{1 to last}.*'|'-$x + 2 * (3 - -1)'|'($.a + 1).abs()'|'1.50e1.type()'|'$ /* c */ .size'|'"\u{1F600}\x41"'}}::jsonpath;
select {{'$ ? (@ <> 1 && !(@ > 2 || exists(@.a)))'|'($ == 1) is unknown'|'$ starts with $p'|'$ ? (@ like_regex "a" flag "qi")'|'$.a like_regex "b"'|'$.datetime("HH24")'}}::jsonpath;
select {{''|'$.'|'@'|'last'|'$[]'|'$ ? (1)'|'1 && 2'|'1 < 2 < 3'|'07'|'"a'|'$.nothing()'|'"\ud83d"'|'"\u0000"'|'"\u12"'|'$ like_regex "("'|'$ like_regex "a" flag "z"'}}::jsonpath;

create table sample (id int primary key, doc jsonb, path jsonpath);
insert into sample values (1, '{"a":[1,2.5,-3],"b":{"a":"text"} }', '$.a[last]'), (2, '[{"a":1},{"a":null},[{"a":2}],7]', 'strict $[*].a'), (3, '"12"', '$.double() > 3'), (4, '[]', null);
select path, doc @? path, doc @@ path, jsonb_path_query_first(doc, path, silent => true) from sample;
select path from sample order by path;

-- Accessors, methods and arithmetic in both modes, with their errors
select jsonb_path_query_array(doc, ('{{lax|strict}} ' || {{'$.a'|'$.*'|'$[*]'|'$[0, last]'|'$[1 to 9]'|'$["a"]'|'$.**'|'$.**{2}'|'$.**{last}'|'$.**.a'}})::jsonpath) from sample where id = {{1|2|3|4}};
select jsonb_path_query(doc, '{{lax|strict}} {{$|$.a}}.{{size()|type()|abs()|floor()|ceiling()|double()|keyvalue().key}}') from sample where id = {{1|3}};
select jsonb_path_query(doc, '{{$.a[1]|$.a|$.b|0}} {{+|-|*|/|%}} {{2|0}}') from sample where id = 1;
select id, jsonb_path_exists(doc, '{{lax|strict}} {{-$.a|-$[*]|$[*].a|$.c|$ ? (@.a > $n)}}', '{"n":1}', true) from sample;
select jsonb_path_query('1', '$n', {{'{}'|'[]'|'{"n":[2]}'}}, true);

-- Predicates
select id, doc @@ '{{lax|strict}} $.a[*] {{==|!=|<|>=}} {{1|null|"text"|$.a|true}}' from sample;
select jsonb_path_match('0', '{{1 == 1|1 == 2|1 == "a"}} && !({{1 == 1|1 == 2|1 / $ > 0}}) || (1 == 2) is unknown');
select jsonb_path_match({{'1'|'null'|'[true]'}}, '$');
select jsonb_path_query('["Ab","a.","x\nab","a\nb",1]', '$ ? (@ like_regex {{"^ab"|"a."}} flag "{{i|s|m|q|sm}}")');
select jsonb_path_query('["ab","b",1]', '$ ? (@ starts with "a")');

-- Dates and times
set timezone = 'Asia/Tokyo';
select jsonb_path_query({{'"2021-02-03"'|'"2021-02-03T04:05:06.7"'|'"2021-02-03 04:05:06-03:30"'|'"04:05:06"'|'"04:05:06+02"'|'"2021-13-01"'|'"x"'|'1'}}, '$.{{datetime()|datetime().type()}}');
select jsonb_path_query({{'"03.02.2021"'|'"20210203"'|'"03.02.2021 7"'}}, '$.datetime("{{DD.MM.YYYY|DD.MM.YYYY HH24}}")', silent => true);
select jsonb_path_query('"20210203"', '$.datetime("YYYYMMDD")');
select jsonb_path_{{match|match_tz}}({{'"2021-02-03"'|'"2021-02-02 15:00:00+00"'|'"09:00:00"'}}, '$.datetime() {{==|<}} {{"2021-02-03 00:00:00"|"00:00:00+00"}}.datetime()');
drop table sample;
