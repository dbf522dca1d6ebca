-- Conversions between encodings.
select convert_to('{{plain|Ёжик|é|€|😀}}', '{{utf-8|WIN1250|windows-1251|WIN1252|WIN1253|WIN1254|WIN1255|WIN1256|WIN1257|WIN1258|WIN866|WIN874|koi8|KOI8U|LATIN1|LATIN2|LATIN3|LATIN4|LATIN5|LATIN7|LATIN9|ISO_8859_5|ISO_8859_6|ISO_8859_8|GB18030|nothing}}');
select convert_to('日本', '{{SJIS|EUC_JP|EUC_CN|EUC_KR|GBK|BIG5|UHC|JOHAB}}');
select convert_from('\x{{41|c4e0|4100|e0}}', '{{UTF8|WIN1251|WIN866|KOI8R|LATIN1|GBK|EUC_JP}}');
select convert('\xc4e0', 'WIN1251', '{{KOI8R|UTF8}}');
select n, pg_encoding_to_char(n), pg_char_to_encoding(pg_encoding_to_char(n)) from generate_series(-1, 43) n;
set client_encoding = 'nothing';
