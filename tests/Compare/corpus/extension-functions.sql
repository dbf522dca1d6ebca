-- fuzzystrmatch, intarray, pgcrypto and uuid-ossp.
create extension fuzzystrmatch;
create extension intarray;
create extension if not exists pgcrypto;
create extension if not exists "uuid-ossp";
select levenshtein({{'kitten', 'sitting'|'', 'abc'|'кот', 'кит'|'GUMBO', 'GAMBOL', 2, 1, 1|'abc', '', 1, 3, 1|repeat('a', 256), 'b'}});
select levenshtein_less_equal('extensive', 'exhaustive', {{2|4|-1}});
select soundex(w), difference(w, 'Ann') from unnest(array['Anne', 'Andrew', 'Margaret', 'Pfister', 'Ashcraft', '1 o''Hara', 'Tymczak']) w;
-- differs: not-supported
select metaphone('GUMBO', 4);

select {{icount(a)|sort(a)|sort(a, 'desc')|sort(a, 'up')|sort_desc(a)|uniq(a)|idx(a, 1)|idx(a, 9)|subarray(a, 2)|subarray(a, 2, 2)|subarray(a, -2, 1)|subarray(a, 1, -1)|subarray(a, 9)|intset(4)|# a|a # 2|a + 7|a + a|a - 1|a - array[3]|a & array[1, 3, 9]}} from (select array[3, 1, 1, 2, 1] a) t;
select array[3, 1] | 2, array[3, 1] | array[1, 0];
select sort(array[1, null]);

select digest('a', 'sha224'), hmac('a', 'key', 'sha224');
select length(gen_random_bytes({{8|0|1025}}));
select crypt({{'secret'|''|'пароль'|repeat('long', 30)}}, '$2a$04$abcdefghijklmnopqrstuu');
select crypt('x', h) = h, crypt('y', h) = h, left(h, 7) from (select crypt('x', gen_salt('bf'{{|, 5}})) h offset 0) t;
select gen_salt({{'bf', 3|'none'}});
-- differs: not-supported
select length(gen_salt('md5'));
select encrypt({{'data'|'0123456789abcdef'}}, {{'key'|'a key of more than 16'}}, {{'aes'|'aes-ecb'|'aes-cbc/pad:pkcs'}});
select decrypt_iv(encrypt_iv('data', 'key', 'vector', 'aes'), 'key', 'vector', 'aes'), encrypt_iv('data', 'key', 'vector', 'aes');
select pgp_sym_decrypt(pgp_sym_encrypt('тайна', 'pass'{{|, 'compress-algo=1, cipher-algo=aes256'|, 'compress-algo=2'}}), {{'pass'|'other'}});
select pgp_sym_decrypt{{|_bytea}}(pgp_sym_encrypt_bytea('\x4142', 'pass'), 'pass');
select pgp_sym_decrypt('\x0102', 'pass');
-- Messages that PostgreSQL made.
select pgp_sym_decrypt('\xc30d04070302117c678565d94ecc6cd2400127a401e1becb7883fba7793164bb3a66d10e4f2f63819b0a9332475e8cd1d1f73b3a736fe314759bf894fb8056aa4f1bcaf59362afca298e6384f2fe1ed838', 'pass');
select pgp_sym_decrypt('\xc30d040903023db9ab1052e62e327fd23c01c09b3215bc3335a5fc547515750d9186c3006f47791635d7380b14f627577ca2c114060908cbca1666654aac4783f52a05d06e99b22ace994df2a1', 'pass');
select substr(uuid_generate_v1{{|mc}}()::text, 15, 1);
drop extension fuzzystrmatch, intarray;

-- A user's function or type with the name of an extension's comes first.
create function levenshtein(text, text) returns int language sql as 'select -1';
create domain ltree as int;
select levenshtein('a', 'b'), '5'::ltree + 1;
drop function levenshtein;
drop domain ltree;

-- tablefunc
create extension tablefunc;
create table ct (id int primary key, name text, extra int, category text, value numeric);
insert into ct values (1, 'a', 1, 'x', 1.5), (2, 'a', 2, 'y', 2), (3, 'a', 3, 'z', 3), (4, 'b', 4, 'z', 4), (5, null, 5, 'x', null), (6, null, 6, 'y', 6);
select * from crosstab('select name, category, value from ct {{|where false}} order by id'{{|, 2}}) t (name text, {{one numeric, two numeric|one text}}) order by 1 nulls last;
select * from crosstab2('select name, category, value::text from ct order by id') order by 1 nulls last;
select * from crosstab('select name, extra, category, value from ct order by id', '{{values (z), (x)|select x|values (x), (x)|select null::text}}') t (name text, extra text, z numeric(5, 2), x float8) order by 1 nulls last;
select * from crosstab({{null|'select 1, 2'|'select * from ct_none'}}) t (a int, b int);
select * from crosstab('select 1, 2, 3');
create view ct_view as select * from public.crosstab('select name, category, extra from ct order by id') t (name text, one int);
select * from ct_view order by 1 nulls last;
create user ct_reader;
grant select on ct_view to ct_reader;
set role ct_reader; select * from ct_view;
reset role;
select count(*), round(avg(n)), round(stddev(n)) from normal_rand(20000, 50, 3) n;
drop view ct_view;
drop table ct;
drop user ct_reader;
drop extension tablefunc;
