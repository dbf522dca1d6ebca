-- PL/pgSQL: variables, control, statements, errors, cursors.
create table pl_item (id int primary key, name text not null, price numeric, tags text[]);
insert into pl_item values (1, 'tea', 2.5, '{a,b}'), (2, 'milk', 1.25, null), (3, 'salt', null, '{c}');
create table pl_log (line text);

-- variables and expressions
create function pl_vars(a int, out summary text) language plpgsql as $$
<<top>> declare
  n constant int := a * 2; m n%type not null := 1; p pl_item.price%type = '3.10'; r pl_item%rowtype; x alias for $1; z record;
  list int[] := '{1,2,3}'; doc jsonb := '{"k": 1}'; short varchar(3) default 'ab';
begin
  declare n int := 7; begin m := n + top.n + pl_vars.a + x; end;
  r.name := 'new'; r.id = '12'; list[5] := 9.6; list[1:2] := '{7,8}'; doc['j'] := '[1]'; z := row(1, 'b'); z.f2 := 5;
  summary := concat_ws('|', m, p, r, list, doc, z, short, r is null, pg_typeof(m));
end $$;
select pl_vars(3);
select * from pl_vars(4);
do $$ declare n int := {{2147483647 + 1::bigint|'x'|1.5|true|(select id from pl_item)|(1, 2)}}; begin null; end $$;
do $$ declare s varchar(2); begin s := 'abc'; end $$;
do $$ declare n {{constant int := 1|int not null := 1|int not null|nothing|pl_gone%rowtype|int; n int}}; begin n := null; end $$;
do $$ declare r record; begin {{r.a := 1|perform r.a|select 1 a into r; perform r.b|m := 1}}; end $$;
do $$ declare id int := 1; begin perform 1 from pl_item where id = 1; end $$;
create function pl_conflict(id int) returns bigint language plpgsql as $$ #variable_conflict use_variable
begin return (select count(*) from pl_item where pl_item.id > id); end $$;
select pl_conflict(1);

-- branches and loops
create function pl_flow(n int) returns text language plpgsql as $$
declare s text := ''; r record; a int; b text; e int[];
begin
  if n is null then return 'none'; elsif n < 0 then s := '-'; elseif n = 0 then s := '0'; else s := '+'; end if;
  case n when 1, 2 then s := s || 'few'; when 3 then s := s || 'three'; else null; end case;
  <<outer_loop>> for i in 1..n loop
    for j in reverse 6..1 by 2 loop
      continue outer_loop when j = 2; exit outer_loop when i = 3; s := s || i || j;
    end loop;
  end loop outer_loop;
  s := s || found;
  while length(s) < 12 loop s := s || '.'; end loop;
  <<once>> begin loop exit once; end loop; s := 'never'; end;
  for r in select * from pl_item order by id limit 2 loop s := s || r.name; end loop;
  for a, b in execute 'select id, name from pl_item where id > $1 order by 1' using n loop s := s || a || b; end loop;
  foreach a in array array[[1, 2], [3, 4]] loop s := s || a; end loop;
  foreach e slice 1 in array array[[1, 2], [3, 4]] loop s := s || e::text; end loop;
  foreach a, b in array array[row(1, 'x'::text)] loop s := s || b; end loop;
  if count(*) > 2 from pl_item then s := s || '!'; end if;
  return s;
end $$;
select pl_flow({{null|-1|0|2|3|5}});
do $$ begin {{case 1 when 2 then null; end case|exit|continue|for i in 1..null loop end loop|for i in 1..2 by 0 loop end loop|return 1|select 1|return next 1|raise|assert 1 = 2, 'no'|assert true|if 1 then end}}; end $$;
do $$ declare a int; begin foreach a {{in array 1|in array null::int[]|slice 1 in array array[1]}} loop end loop; end $$;

-- statements
create function pl_statements() returns text language plpgsql as $$
declare r pl_item; n bigint; s text := ''; k int;
begin
  select * into r from pl_item where id = 9; s := s || found || r;
  select id, name into strict k, r.name from pl_item where id = 1; s := s || k || r.name;
  insert into pl_item values (4, 'rice') returning * into r; s := s || r.id;
  update pl_item set price = 1 where price is null; get diagnostics n = row_count; s := s || n;
  perform from pl_item where price is null; s := s || found;
  r.id := 5; insert into pl_item values (r.*); r.id := 6; insert into pl_item select r.*;
  r.id := 7; execute 'insert into pl_item select ($1).*' using r;
  execute format('select count(*) from %I where id >= $1', 'pl_item') into n using 4; s := s || n;
  execute 'update pl_item set price = null where id = 3; delete from pl_item where id > 3'; get diagnostics n := row_count;
  create table pl_made as select k as k; alter table pl_made add column v int default 3; select sum(m.k + v) into k from pl_made m; drop table pl_made;
  return s || n || k;
end $$;
select pl_statements(), pl_statements();
do $$ declare n int; begin {{select id into strict n from pl_item|select id into strict n from pl_item where false|update pl_item set id = id returning id into n|delete from pl_log into n|execute null|execute 'commit'|savepoint s}}; end $$;

-- errors
create function pl_catch(what text) returns text language plpgsql as $$
declare n int := 0; d text; h text; c text; t text; m text;
begin
  insert into pl_log values ('kept');
  begin
    n := 1; insert into pl_log values ('gone');
    execute what;
    return 'fine';
  exception
    when unique_violation or not_null_violation then
      get stacked diagnostics c = constraint_name, t = table_name; return concat_ws(' ', sqlstate, c, t, n, (select count(*) from pl_log));
    when data_exception then return sqlstate || sqlerrm;
    when sqlstate 'AB123' then raise;
    when others then
      get stacked diagnostics d = pg_exception_detail, h = pg_exception_hint, m = message_text; return concat_ws('|', sqlstate, m, d, h);
  end;
end $$;
select pl_catch({{'select 1'|'select 1 / 0'|'insert into pl_item values (1, ''x'')'|'insert into pl_item values (9)'}});
select pl_catch('do $x$ declare begin raise {{''% is 100%% %'', 1.50, null|unique_violation|sqlstate ''22012'' using message = ''m''|using detail = 1, hint = ''h''|''a'' using errcode = ''AB123''|exception using errcode = ''disk_full''|''a'' using message = ''b''|warning ''w''}}; end $x$');
select line, count(*) from pl_log group by 1 order by 1;
do $$ begin null; exception when no_such_condition then null; end $$;
do $$ begin assert false; exception when {{others|assert_failure}} then null; end $$;
create function pl_deep(n int) returns int language plpgsql as $$ begin return case when n = 0 then 0 else 1 + pl_deep(n - 1) end; end $$;
select pl_deep({{100|1000000}});
create function pl_endless() returns int language plpgsql as $$ begin end $$;
select pl_endless();
set statement_timeout = 50;
do $$ begin loop begin null; exception when others then null; end; end loop; end $$;
reset statement_timeout;

-- what migrations do
do $$ begin create type pl_mood as enum ('ok'); exception when duplicate_object then null; end $$;
do $$ begin create type pl_mood as enum ('ok'); exception when duplicate_object then null; end $$;
do $$ begin if not exists (select from information_schema.columns where table_name = 'pl_log' and column_name = 'mood') then alter table pl_log add column mood pl_mood default 'ok'; end if; end $$;
do $$ begin begin alter table pl_log add column gone int; insert into pl_log (gone) values (1 / 0); exception when division_by_zero then null; end; update pl_log set line = 'x'; end $$;
select distinct line, mood::text from pl_log;
do $$ begin update pl_item set name = name where id = 9; if not found then insert into pl_item values (9, 'late'); end if; end $$;
delete from pl_item where id = 9;

-- sets
create function pl_rows(most int) returns setof pl_item language plpgsql as $$
declare r pl_item;
begin
  for r in select * from pl_item where id <= most order by id loop r.name := upper(r.name); return next r; end loop;
  return query select * from pl_item where id = 3;
  if found then return query execute 'select * from pl_item where id = $1' using 1; end if;
  return;
end $$;
select * from pl_rows(2);
select (pl_rows(1)).name, pl_rows(0)::text;
create function pl_table(n int) returns table (k int, square bigint) language plpgsql as $$ begin for i in 1..n loop k := i; square := i * i; return next; end loop; end $$;
select i.name, t.* from pl_item i, pl_table(i.id) with ordinality t order by 1, 2;
create function pl_wrong() returns setof int language plpgsql as $$ begin return query select now(); end $$;
select pl_wrong();
create function pl_record(n int) returns record language plpgsql as $$ declare r record; begin select n, 'x'::text into r; return r; end $$;
select * from pl_record(1) as t(a int, b text);
select pl_record(2);

-- cursors
create function pl_cursors() returns text language plpgsql as $$
declare bound cursor (least_id int) for select id, name from pl_item where id >= least_id order by id; free refcursor; r record; s text := ''; k int;
begin
  for x in bound(least_id := 2) loop s := s || x.name; end loop;
  open bound(1); fetch bound into r; move forward 1 from bound; fetch next from bound into k; s := s || r.name || k; fetch bound into r; s := s || found; close bound;
  open free scroll for execute 'select id from pl_item order by 1'; fetch last from free into k; fetch relative -2 from free into k; s := s || k; close free;
  free := null; open free for select id from pl_item where id = 2 for update; fetch free into k; update pl_item set price = 7 where current of free; close free;
  return s || (select price from pl_item where id = 2);
end $$;
select pl_cursors();
create function pl_open(c refcursor) returns refcursor language plpgsql as $$ begin open c for select name from pl_item order by id; return c; end $$;
begin;
select pl_open('mine');
fetch 2 from mine;
select pl_open('mine');
rollback;
do $$ declare c refcursor; n int; begin {{fetch c into n|close c|open n for select 1}}; end $$;

-- a statement and the calls in it
create function pl_add(n int) returns bigint language plpgsql as $$ begin insert into pl_item values (n, 'more'); return (select count(*) from pl_item); end $$;
create function pl_count() returns bigint stable language plpgsql as $$ begin return (select count(*) from pl_item); end $$;
begin;
update pl_item set name = name;
select id, pl_add(id + 10), pl_count(), (select count(*) from pl_item) from pl_item order by id;
select pl_add(n) from (values (20), (1)) v(n);
rollback;
select pl_add(n) from (values (20), (1)) v(n);
select count(*) from pl_item;
create function pl_run(what text) returns int language plpgsql as $$ begin execute what; return 1; end $$;
select pl_run('{{truncate pl_item|alter table pl_item add column z int|drop table pl_item cascade|create index on pl_item (name)}}') from pl_item;
update pl_item set price = pl_run('update pl_item set name = ''z''');
alter function pl_run stable;
select pl_run('delete from pl_item');

-- procedures end transactions
create procedure pl_batches(inout total int, step int default 1) language plpgsql as $$
begin for i in 1..4 loop insert into pl_log values (i); total := total + step; if i % 2 = 0 then commit; else rollback; end if; end loop; end $$;
truncate pl_log;
call pl_batches(10);
do $$ declare t int := 0; begin call pl_batches(step => 5, total => t); insert into pl_log values (t); commit and chain; perform 1 / 0; end $$;
select line from pl_log order by 1;
truncate pl_log;
do $$ declare c cursor for select i from generate_series(1, 6) i; begin for r in c loop insert into pl_log values (r.i); {{commit|rollback|if r.i % 2 = 0 then commit; else rollback; end if|commit; perform 1 / (r.i - 3)}}; end loop; end $$;
select line from pl_log order by 1;
select count(*) from pg_cursors where name <> '';
begin;
call pl_batches(1);
rollback;
do $$ begin {{call pl_batches(1)|begin commit; exception when division_by_zero then null; end}}; end $$;

drop function pl_vars, pl_conflict, pl_flow, pl_statements, pl_catch, pl_deep, pl_endless, pl_rows, pl_table, pl_wrong, pl_record, pl_cursors, pl_open, pl_add, pl_count, pl_run;
drop procedure pl_batches;
drop table pl_item, pl_log;
drop type pl_mood;
