-- hstore and ltree.
create extension hstore;
create extension ltree;
select {{''|'a=>1'|' bb => 2 , a=>NULL, c=>"NULL", a=>3,'|'"a b"=>"x\"y\\", é=>1, zz=>""'|'a\ b=>c\,d'}}::hstore;
select h {{-> 'a'|-> 'x'|-> array['c', 'x', 'a']|? 'n'|?& array['a', 'n']|?& array['a', 'x']|@> 'a=>1'|@> 'n=>NULL'|<@ 'a=>1'|- 'a'::text|- array['a', 'c']|- 'a=>1, c=>2'::hstore|= 'c=>t, a=>1, n=>NULL'}} from (select 'a=>1, c=>t, n=>NULL'::hstore h) t;
select 'a=>1, b=>2'::hstore || 'a=>3, c=>4', 'a=>1'::hstore ?| array['x', 'a'];
select {{akeys|avals|skeys|svals|each|hstore_to_array|hstore_to_matrix|hstore_to_json|hstore_to_jsonb|hstore_to_json_loose|hstore_to_jsonb_loose|to_json|to_jsonb|%%|%#}}({{'a=>1.5, c=>t, n=>NULL, z=>007'|''}}::hstore);
select * from each('a=>1, b=>NULL');
select hstore({{'a', 'b'|'a', null|null::text, 'b'|array['a', 'b'], array['1', null]|array['a'], null|array['a', '1', 'b', '2']|array[array['a', '1']]|array['a']|array['a'], array['1', '2']|array[null, 'a']|row(1, 'x', true, null::int)}});
select exist(h, 'n'), defined(h, 'n'), slice(h, '{a,x}'), delete(h, 'a'), h::json, h::jsonb from (select 'a=>1, n=>NULL'::hstore h) t;
create table et (id int primary key, tags hstore unique, path ltree unique, all_tags hstore[]);
insert into et values (1, 'a=>1', 'Top', array['a=>1'::hstore]), (2, 'a=>1, b=>2', 'Top.Science', null), (3, '', 'Top.Science.Astronomy', null),
    (4, null, 'Top.Science_fiction', null), (5, null, 'Top.Hobbies.Amateurs_Astronomy', null), (6, null, '', null), (7, null, 'Top.Sci', null);
insert into et values {{(8, 'b=>2, a=>1', 'x')|(8, null, 'Top.Sci')}};
update et set tags = tags || hstore('k', id::text) where tags ? 'a';
select hstore(et) from et where id < 3 order by id;
select count(distinct tags) from et;

select path from et order by path {{|desc}};
select id from et where path {{<@ 'Top.Science'|@> 'Top.Science'|>= 'Top.Science'|= 'Top'|<@ array['Top.Hobbies'::ltree, 'Top.Sci']|? array['*.Sci'::lquery, 'Top']}} order by id;
select id from et where path ~ {{'*.Astronomy'|'Top.*{1}'|'Top.sci*@.*'|'*.!Science.*'|'*.Astronomy%'|'Top.*{,1}'|'*{2,}'|'Top.!Hobbies{1,}'|'*'}} order by id;
select id from et where path @ {{'Astro*% & !Hobbies'|'top@ & !(Science)'|'!Top'}} order by id;
select id from et where path ~ 'Top.Sci|Hobbies.*' or path @ '(Science | Sci) & Top' order by id;
select {{'a.*{0,}.b{1}.c*@%.*{2,2}.!d{,3}.e{,}'|'a..b'|'a.*{3,1}'|''|'a.!*'}}::lquery;
select 'a|b|c&!(d|e)&!f*@'::ltxtquery, 'a|b.c'::lquery;
select {{'a..b'|'a b'|'a.'|'a-b'|'a.B_1'}}::ltree;
select {{subltree(p, 1, 2)|subltree(p, 3, 1)|subltree(p, 1, 9)|subpath(p, 1)|subpath(p, -2)|subpath(p, 0, -1)|subpath(p, 1, 0)|subpath(p, 4)|nlevel(p)|index(p, 'b')|index(p, 'b', 2)|index(p, 'b', -1)|index(p, 'x')|lca(p, 'a.b.x')|lca(p, p)|lca(array[p, 'x'])|lca(p, '')|ltree2text(p)|text2ltree('x.y')}} from (select 'a.b.c.b'::ltree p) t;
select p || 'x', p || 'x'::text, 'x'::text || p, array[p, 'a'] ?<@ 'a', array[p] ?~ 'x', array[p] @> p from (select 'a.b'::ltree p) t;
create index on et using gist (path);
create index on et using gin (tags);
select id from et where path <@ 'Top.Science' and tags ? 'a';
drop table et;
drop extension hstore, ltree;
