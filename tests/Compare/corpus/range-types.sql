-- Users' ranges and multiranges, and functions over polymorphic ranges.
create type rt_floatrange as range (subtype = float8, subtype_diff = float8mi);
create type rt_words as range (subtype = text, collation = "C");
create type rt_steps as range (subtype = int, multirange_type_name = rt_stairs);
create type {{rt_words|rt_stairs}} as range (subtype = int);
create type rt_wrong as range ({{subtype = json|subtype = rt_none|collation = "C"|subtype = int, multirange_type_name = rt_words}});
select '[1.5,2.5)'::rt_floatrange, rt_floatrange(1, 2, '(]'), rt_steps(1, 3, '(]'), rt_steps(1, 1), rt_floatmultirange(rt_floatrange(1, 2));
select {{rt_words('a b', 'c"d')|rt_words('', 'x,\')|'["(",")"]'::rt_words|rt_words(null, 'z')|rt_words('b', 'a')|'{[a,c),[b,d)}'::rt_words_multirange}};
select rt_floatrange(1, 3) {{@> 2.5::float8|&& '[2,9)'|* '[2,9)'|+ '[2,9)'|- '[2,9)'|<< '[5,6)'|= '[1,3)'|< '[1,4)'|&& rt_steps(1, 2)}};
select lower(r), upper(r), isempty(r), upper_inc(r), range_merge(r, '[x,y]'), multirange(r), r::rt_words_multirange from rt_words('a', 'c') r;
select unnest(rt_stairs(rt_steps(1, 2), rt_steps(5, 6), rt_steps(2, 3)));

create table rt_slots (id int primary key, span rt_floatrange default rt_floatrange(0, 1), many rt_stairs, words rt_words[],
    exclude using gist (span with &&));
insert into rt_slots (id, span, many, words) values (1, '[-2.5,0)', '{[1,2]}', '{"[a,b)"}'), (2, '[7,9]', null, null);
insert into rt_slots (id) values ({{3|4}});
insert into rt_slots (id, span) values (5, {{'[-9,-2)'|'(9,)'}});
select * from rt_slots order by span;
select id from rt_slots where span {{@> 8::float8|&& '[-1,0.5]'|<< '[7,8]'}} order by id;
select range_agg(span), range_intersect_agg(span), count(distinct span) from rt_slots;
create table rt_names (id int primary key, span rt_words, exclude using gist (span with &&));
insert into rt_names values {{(1, '[a,f)')|(2, '[f,k)')|(3, '[j,z)')|(4, '(,a)')}};
select id from rt_names where span {{@> 'g'::text|<< '[f,g)'|>> '[a,b)'}} order by id;
create view rt_view as select id, rt_floatrange(lower(span), 100) as wide, span::text from rt_slots;
select pg_get_viewdef('rt_view');
select t.typname, t.typtype, t.typcategory, t.typinput, rngsubtype::regtype, rngmultitypid::regtype from pg_range join pg_type t
    on t.oid in (rngtypid, rngmultitypid) where typname like 'rt\_%' order by 1;

create function rt_width(r anyrange) returns anyelement language sql as 'select upper(r) - lower(r)';
create function rt_wrap(r anycompatiblerange, x anycompatible) returns anycompatiblemultirange language plpgsql
    as $$ begin return multirange(r); end $$;
create function rt_label(e anyenum) returns text language sql as 'select e::text';
create function rt_wrong({{anyelement|anycompatiblerange}}) returns anyrange language sql as 'select null';
select rt_width(rt_floatrange(1, 3.5)), rt_width(numrange(1, 2.5)), rt_wrap(numrange(1, 2), 1);
select {{rt_width(1)|rt_width('[1,2)')|rt_wrap(int4range(1, 2), 1.5)|rt_label(1)}};
drop function rt_width, rt_wrap, rt_label;

drop type {{rt_stairs|rt_steps}};
alter type rt_words rename to rt_texts;
select span, pg_typeof(span) from rt_names order by id;
drop type rt_steps, rt_floatrange, rt_texts cascade;
select * from rt_slots order by id;
select count(*) from pg_type where typname like 'rt\_%range';
drop table rt_slots, rt_names;
