-- Texts and bytes: Unicode, names, single bits, built-in extensions.
SELECT U&'{{\041Fico|\+01F600|\D83D\DE00|a''b\\|\D83D|\12|\0000|\+110000}}' AS U&"\0061""b";
SELECT U&'!0041\' UESCAPE '{{!|+|a|!!}}';
SELECT E'{{\ud83d\ude00|\ud83d|\ude00x}}';
SELECT unistr('{{\0041\u0042\+000043\U00000044\\|\x|\UFFFFFFFF|\d83d}}');
SELECT normalize(t, {{NFC|NFD|NFKC|NFKD}}), t IS {{NOT|NFD|NFKC}} NORMALIZED FROM (VALUES ('a'), (U&'\0438\0306'), (U&'\1E69\FB01'), (U&'s\0307\0323'), (U&'\D55C\1100\1161\11A8'), (U&'\0958\212B'), (NULL)) v(t);
SELECT sum(length(n)), sum(ascii(n)) FROM generate_series(160, 13000) c, LATERAL (SELECT normalize(chr(c) || U&'\0301', {{NFC|NFKD}}) AS n) s;
SELECT parse_ident('{{Shop.Items| "A""b" . c |a.|.a|a b|f(int)|""|1a|"a}}', {{true|false}});
SELECT format('{{%2$*1$s|%*1$s|%-*s.|%*1s|%*3$s}}', 4, '😀');
SELECT {{get_bit|get_byte}}('\x0180'::bytea, {{-1|0|15|16}});
SELECT {{set_bit|set_byte}}('\x0180'::bytea, {{0|1|16}}, {{0|1|300}});
SELECT '\x61ff25'::bytea {{LIKE|NOT LIKE}} {{'a_%'|'a_'|'%!%'::bytea ESCAPE '!'}}, position('\xff'::bytea IN '\x61ff'::bytea);
BEGIN;
CREATE EXTENSION IF NOT EXISTS "uuid-ossp";
CREATE EXTENSION IF NOT EXISTS pgcrypto WITH SCHEMA public;
SELECT uuid_generate_v{{3|5}}(uuid_{{nil|ns_dns|ns_url|ns_oid|ns_x500}}(), 'пример'), substr(uuid_generate_v4()::text, 15, 1);
SELECT digest('abc', a), hmac('abc', 'key', a) FROM unnest(ARRAY['md5', 'sha1', 'SHA256', 'sha512']) a;
ROLLBACK;
SELECT parse_ident('a.b[]', strict => false);

-- N'...' is of type character
create table s_town (name varchar(40));
insert into s_town values (N'Perm '), (n'Omsk');
select name, length(name) from s_town where name in ('Perm', N'Omsk  ') order by 1;
select length(N'a  '), N'a ' = 'a', N'a ' || '|';
drop table s_town;

select hashtext({{''|'queue'|'twelve bytes'|'очередь заданий номер один'}}), hashtextextended('queue one', {{0|-7}});
select hashint4({{0|-1|2147483647}}), hashint8({{-1|9223372036854775807}}), hashint4extended(5, 0), hashint8extended(-5000000000, 3);
select public.{{lower('A')|count(*)|string_agg('a', ',')}};
create {{table s_named (a text default public.lower('A'))|table s_named (a text check (public.length(a) > 0))|view s_named as select public.upper('a')}};
