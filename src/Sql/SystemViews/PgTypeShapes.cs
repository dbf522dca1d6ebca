namespace Picodata.Sql.SystemViews;

/// <summary>pg_type and pg_proc entries of the types that exist here, with PostgreSQL's own numbers: drivers check them.</summary>
internal static class PgTypeShapes
{
    /// <summary>oid name len byval type category preferred elem array input output receive send modin modout subscript align storage collation.</summary>
    public const string Types = """
        16 bool 1 t b B t 0 1000 1242 1243 2436 2437 0 0 0 c p 0
        17 bytea -1 f b U f 0 1001 1244 31 2412 2413 0 0 0 i x 0
        18 char 1 t b Z f 0 1002 1245 33 2434 2435 0 0 0 c p 0
        19 name 64 f b S f 18 1003 34 35 2422 2423 0 0 6180 c p 950
        20 int8 8 t b N f 0 1016 460 461 2408 2409 0 0 0 d p 0
        21 int2 2 t b N f 0 1005 38 39 2404 2405 0 0 0 s p 0
        22 int2vector -1 f b A f 21 1006 40 41 2410 2411 0 0 6179 i p 0
        23 int4 4 t b N f 0 1007 42 43 2406 2407 0 0 0 i p 0
        24 regproc 4 t b N f 0 1008 44 45 2444 2445 0 0 0 i p 0
        25 text -1 f b S t 0 1009 46 47 2414 2415 0 0 0 i x 100
        26 oid 4 t b N t 0 1028 1798 1799 2418 2419 0 0 0 i p 0
        27 tid 6 f b U f 0 1010 48 49 2438 2439 0 0 0 s p 0
        28 xid 4 t b U f 0 1011 50 51 2440 2441 0 0 0 i p 0
        29 cid 4 t b U f 0 1012 52 53 2442 2443 0 0 0 i p 0
        30 oidvector -1 f b A f 26 1013 54 55 2420 2421 0 0 6179 i p 0
        114 json -1 f b U f 0 199 321 322 323 324 0 0 0 i x 0
        142 xml -1 f b U f 0 143 2893 2894 2898 2899 0 0 0 i x 0
        143 _xml -1 f b A f 142 0 750 751 2400 2401 0 0 6179 i x 0
        194 pg_node_tree -1 f b Z f 0 0 195 196 197 198 0 0 0 i x 100
        199 _json -1 f b A f 114 0 750 751 2400 2401 0 0 6179 i x 0
        271 _xid8 -1 f b A f 5069 0 750 751 2400 2401 0 0 6179 d x 0
        600 point 16 f b G f 701 1017 117 118 2428 2429 0 0 6180 d p 0
        601 lseg 32 f b G f 600 1018 119 120 2480 2481 0 0 6180 d p 0
        602 path -1 f b G f 0 1019 121 122 2482 2483 0 0 0 d x 0
        603 box 32 f b G f 600 1020 123 124 2484 2485 0 0 6180 d p 0
        604 polygon -1 f b G f 0 1027 347 348 2486 2487 0 0 0 d x 0
        628 line 24 f b G f 701 629 1490 1491 2488 2489 0 0 6180 d p 0
        629 _line -1 f b A f 628 0 750 751 2400 2401 0 0 6179 d x 0
        650 cidr -1 f b I f 0 651 1267 1427 2498 2499 0 0 0 i m 0
        651 _cidr -1 f b A f 650 0 750 751 2400 2401 0 0 6179 i x 0
        700 float4 4 t b N f 0 1021 200 201 2424 2425 0 0 0 i p 0
        701 float8 8 t b N t 0 1022 214 215 2426 2427 0 0 0 d p 0
        705 unknown -2 f p X f 0 0 109 110 2416 2417 0 0 0 c p 0
        718 circle 24 f b G f 0 719 1450 1451 2490 2491 0 0 0 d p 0
        719 _circle -1 f b A f 718 0 750 751 2400 2401 0 0 6179 d x 0
        774 macaddr8 8 f b U f 0 775 4110 4111 3446 3447 0 0 0 i p 0
        775 _macaddr8 -1 f b A f 774 0 750 751 2400 2401 0 0 6179 i x 0
        790 money 8 t b N f 0 791 886 887 2492 2493 0 0 0 d p 0
        791 _money -1 f b A f 790 0 750 751 2400 2401 0 0 6179 d x 0
        829 macaddr 6 f b U f 0 1040 436 437 2494 2495 0 0 0 i p 0
        869 inet -1 f b I t 0 1041 910 911 2496 2497 0 0 0 i m 0
        1000 _bool -1 f b A f 16 0 750 751 2400 2401 0 0 6179 i x 0
        1001 _bytea -1 f b A f 17 0 750 751 2400 2401 0 0 6179 i x 0
        1002 _char -1 f b A f 18 0 750 751 2400 2401 0 0 6179 i x 0
        1003 _name -1 f b A f 19 0 750 751 2400 2401 0 0 6179 i x 950
        1005 _int2 -1 f b A f 21 0 750 751 2400 2401 0 0 6179 i x 0
        1006 _int2vector -1 f b A f 22 0 750 751 2400 2401 0 0 6179 i x 0
        1007 _int4 -1 f b A f 23 0 750 751 2400 2401 0 0 6179 i x 0
        1008 _regproc -1 f b A f 24 0 750 751 2400 2401 0 0 6179 i x 0
        1009 _text -1 f b A f 25 0 750 751 2400 2401 0 0 6179 i x 100
        1010 _tid -1 f b A f 27 0 750 751 2400 2401 0 0 6179 i x 0
        1011 _xid -1 f b A f 28 0 750 751 2400 2401 0 0 6179 i x 0
        1012 _cid -1 f b A f 29 0 750 751 2400 2401 0 0 6179 i x 0
        1013 _oidvector -1 f b A f 30 0 750 751 2400 2401 0 0 6179 i x 0
        1014 _bpchar -1 f b A f 1042 0 750 751 2400 2401 2913 2914 6179 i x 100
        1015 _varchar -1 f b A f 1043 0 750 751 2400 2401 2915 2916 6179 i x 100
        1016 _int8 -1 f b A f 20 0 750 751 2400 2401 0 0 6179 d x 0
        1017 _point -1 f b A f 600 0 750 751 2400 2401 0 0 6179 d x 0
        1018 _lseg -1 f b A f 601 0 750 751 2400 2401 0 0 6179 d x 0
        1019 _path -1 f b A f 602 0 750 751 2400 2401 0 0 6179 d x 0
        1020 _box -1 f b A f 603 0 750 751 2400 2401 0 0 6179 d x 0
        1021 _float4 -1 f b A f 700 0 750 751 2400 2401 0 0 6179 i x 0
        1022 _float8 -1 f b A f 701 0 750 751 2400 2401 0 0 6179 d x 0
        1027 _polygon -1 f b A f 604 0 750 751 2400 2401 0 0 6179 d x 0
        1028 _oid -1 f b A f 26 0 750 751 2400 2401 0 0 6179 i x 0
        1033 aclitem 12 f b U f 0 1034 1031 1032 0 0 0 0 0 i p 0
        1034 _aclitem -1 f b A f 1033 0 750 751 2400 2401 0 0 6179 i x 0
        1040 _macaddr -1 f b A f 829 0 750 751 2400 2401 0 0 6179 i x 0
        1041 _inet -1 f b A f 869 0 750 751 2400 2401 0 0 6179 i x 0
        1042 bpchar -1 f b S f 0 1014 1044 1045 2430 2431 2913 2914 0 i x 100
        1043 varchar -1 f b S f 0 1015 1046 1047 2432 2433 2915 2916 0 i x 100
        1082 date 4 t b D f 0 1182 1084 1085 2468 2469 0 0 0 i p 0
        1083 time 8 t b D f 0 1183 1143 1144 2470 2471 2909 2910 0 d p 0
        1114 timestamp 8 t b D f 0 1115 1312 1313 2474 2475 2905 2906 0 d p 0
        1115 _timestamp -1 f b A f 1114 0 750 751 2400 2401 2905 2906 6179 d x 0
        1182 _date -1 f b A f 1082 0 750 751 2400 2401 0 0 6179 i x 0
        1183 _time -1 f b A f 1083 0 750 751 2400 2401 2909 2910 6179 d x 0
        1184 timestamptz 8 t b D t 0 1185 1150 1151 2476 2477 2907 2908 0 d p 0
        1185 _timestamptz -1 f b A f 1184 0 750 751 2400 2401 2907 2908 6179 d x 0
        1186 interval 16 f b T t 0 1187 1160 1161 2478 2479 2903 2904 0 d p 0
        1187 _interval -1 f b A f 1186 0 750 751 2400 2401 2903 2904 6179 d x 0
        1231 _numeric -1 f b A f 1700 0 750 751 2400 2401 2917 2918 6179 i x 0
        1266 timetz 12 f b D f 0 1270 1350 1351 2472 2473 2911 2912 0 d p 0
        1270 _timetz -1 f b A f 1266 0 750 751 2400 2401 2911 2912 6179 d x 0
        1560 bit -1 f b V f 0 1561 1564 1565 2456 2457 2919 2920 0 i x 0
        1561 _bit -1 f b A f 1560 0 750 751 2400 2401 2919 2920 6179 i x 0
        1562 varbit -1 f b V t 0 1563 1579 1580 2458 2459 2902 2921 0 i x 0
        1563 _varbit -1 f b A f 1562 0 750 751 2400 2401 2902 2921 6179 i x 0
        1700 numeric -1 f b N f 0 1231 1701 1702 2460 2461 2917 2918 0 i m 0
        1790 refcursor -1 f b U f 0 2201 46 47 2414 2415 0 0 0 i x 0
        2201 _refcursor -1 f b A f 1790 0 750 751 2400 2401 0 0 6179 i x 0
        2202 regprocedure 4 t b N f 0 2207 2212 2213 2446 2447 0 0 0 i p 0
        2203 regoper 4 t b N f 0 2208 2214 2215 2448 2449 0 0 0 i p 0
        2204 regoperator 4 t b N f 0 2209 2216 2217 2450 2451 0 0 0 i p 0
        2205 regclass 4 t b N f 0 2210 2218 2219 2452 2453 0 0 0 i p 0
        2206 regtype 4 t b N f 0 2211 2220 2221 2454 2455 0 0 0 i p 0
        2207 _regprocedure -1 f b A f 2202 0 750 751 2400 2401 0 0 6179 i x 0
        2208 _regoper -1 f b A f 2203 0 750 751 2400 2401 0 0 6179 i x 0
        2209 _regoperator -1 f b A f 2204 0 750 751 2400 2401 0 0 6179 i x 0
        2210 _regclass -1 f b A f 2205 0 750 751 2400 2401 0 0 6179 i x 0
        2211 _regtype -1 f b A f 2206 0 750 751 2400 2401 0 0 6179 i x 0
        2249 record -1 f p P f 0 2287 2290 2291 2402 2403 0 0 0 d x 0
        2276 any 4 t p P f 0 0 2294 2295 0 0 0 0 0 i p 0
        2277 anyarray -1 f p P f 0 0 2296 2297 2502 2503 0 0 0 d x 0
        2278 void 4 t p P f 0 0 2298 2299 3120 3121 0 0 0 i p 0
        2279 trigger 4 t p P f 0 0 2300 2301 0 0 0 0 0 i p 0
        2283 anyelement 4 t p P f 0 0 2312 2313 0 0 0 0 0 i p 0
        2287 _record -1 f p P f 2249 0 750 751 2400 2401 0 0 6179 d x 0
        2776 anynonarray 4 t p P f 0 0 2777 2778 0 0 0 0 0 i p 0
        2949 _txid_snapshot -1 f b A f 2970 0 750 751 2400 2401 0 0 6179 d x 0
        2950 uuid 16 f b U f 0 2951 2952 2953 2961 2962 0 0 0 c p 0
        2951 _uuid -1 f b A f 2950 0 750 751 2400 2401 0 0 6179 i x 0
        2970 txid_snapshot -1 f b U f 0 2949 2939 2940 2941 2942 0 0 0 d x 0
        3220 pg_lsn 8 t b U f 0 3221 3229 3230 3238 3239 0 0 0 d p 0
        3221 _pg_lsn -1 f b A f 3220 0 750 751 2400 2401 0 0 6179 d x 0
        3500 anyenum 4 t p P f 0 0 3504 3505 0 0 0 0 0 i p 0
        3614 tsvector -1 f b U f 0 3643 3610 3611 3639 3638 0 0 0 i x 0
        3615 tsquery -1 f b U f 0 3645 3612 3613 3641 3640 0 0 0 i p 0
        3643 _tsvector -1 f b A f 3614 0 750 751 2400 2401 0 0 6179 i x 0
        3645 _tsquery -1 f b A f 3615 0 750 751 2400 2401 0 0 6179 i x 0
        3734 regconfig 4 t b N f 0 3735 3736 3737 3738 3739 0 0 0 i p 0
        3735 _regconfig -1 f b A f 3734 0 750 751 2400 2401 0 0 6179 i x 0
        3769 regdictionary 4 t b N f 0 3770 3771 3772 3773 3774 0 0 0 i p 0
        3770 _regdictionary -1 f b A f 3769 0 750 751 2400 2401 0 0 6179 i x 0
        3802 jsonb -1 f b U f 0 3807 3806 3804 3805 3803 0 0 6098 i x 0
        3807 _jsonb -1 f b A f 3802 0 750 751 2400 2401 0 0 6179 i x 0
        3831 anyrange -1 f p P f 0 0 3832 3833 0 0 0 0 0 d x 0
        3904 int4range -1 f r R f 0 3905 3834 3835 3836 3837 0 0 0 i x 0
        3905 _int4range -1 f b A f 3904 0 750 751 2400 2401 0 0 6179 i x 0
        3906 numrange -1 f r R f 0 3907 3834 3835 3836 3837 0 0 0 i x 0
        3907 _numrange -1 f b A f 3906 0 750 751 2400 2401 0 0 6179 i x 0
        3908 tsrange -1 f r R f 0 3909 3834 3835 3836 3837 0 0 0 d x 0
        3909 _tsrange -1 f b A f 3908 0 750 751 2400 2401 0 0 6179 d x 0
        3910 tstzrange -1 f r R f 0 3911 3834 3835 3836 3837 0 0 0 d x 0
        3911 _tstzrange -1 f b A f 3910 0 750 751 2400 2401 0 0 6179 d x 0
        3912 daterange -1 f r R f 0 3913 3834 3835 3836 3837 0 0 0 i x 0
        3913 _daterange -1 f b A f 3912 0 750 751 2400 2401 0 0 6179 i x 0
        3926 int8range -1 f r R f 0 3927 3834 3835 3836 3837 0 0 0 d x 0
        3927 _int8range -1 f b A f 3926 0 750 751 2400 2401 0 0 6179 d x 0
        4072 jsonpath -1 f b U f 0 4073 4001 4003 4002 4004 0 0 0 i x 0
        4073 _jsonpath -1 f b A f 4072 0 750 751 2400 2401 0 0 6179 i x 0
        4089 regnamespace 4 t b N f 0 4090 4084 4085 4087 4088 0 0 0 i p 0
        4090 _regnamespace -1 f b A f 4089 0 750 751 2400 2401 0 0 6179 i x 0
        4096 regrole 4 t b N f 0 4097 4098 4092 4094 4095 0 0 0 i p 0
        4097 _regrole -1 f b A f 4096 0 750 751 2400 2401 0 0 6179 i x 0
        4191 regcollation 4 t b N f 0 4192 4193 4194 4196 4197 0 0 0 i p 0
        4192 _regcollation -1 f b A f 4191 0 750 751 2400 2401 0 0 6179 i x 0
        4451 int4multirange -1 f m R f 0 6150 4231 4232 4233 4234 0 0 0 i x 0
        4532 nummultirange -1 f m R f 0 6151 4231 4232 4233 4234 0 0 0 i x 0
        4533 tsmultirange -1 f m R f 0 6152 4231 4232 4233 4234 0 0 0 d x 0
        4534 tstzmultirange -1 f m R f 0 6153 4231 4232 4233 4234 0 0 0 d x 0
        4535 datemultirange -1 f m R f 0 6155 4231 4232 4233 4234 0 0 0 i x 0
        4536 int8multirange -1 f m R f 0 6157 4231 4232 4233 4234 0 0 0 d x 0
        4537 anymultirange -1 f p P f 0 0 4229 4230 0 0 0 0 0 d x 0
        4538 anycompatiblemultirange -1 f p P f 0 0 4226 4227 0 0 0 0 0 d x 0
        5038 pg_snapshot -1 f b U f 0 5039 5055 5056 5057 5058 0 0 0 d x 0
        5039 _pg_snapshot -1 f b A f 5038 0 750 751 2400 2401 0 0 6179 d x 0
        5069 xid8 8 t b U f 0 271 5070 5081 5082 5083 0 0 0 d p 0
        5077 anycompatible 4 t p P f 0 0 5086 5087 0 0 0 0 0 i p 0
        5078 anycompatiblearray -1 f p P f 0 0 5088 5089 5090 5091 0 0 0 d x 0
        5079 anycompatiblenonarray 4 t p P f 0 0 5092 5093 0 0 0 0 0 i p 0
        5080 anycompatiblerange -1 f p P f 0 0 5094 5095 0 0 0 0 0 d x 0
        6150 _int4multirange -1 f b A f 4451 0 750 751 2400 2401 0 0 6179 i x 0
        6151 _nummultirange -1 f b A f 4532 0 750 751 2400 2401 0 0 6179 i x 0
        6152 _tsmultirange -1 f b A f 4533 0 750 751 2400 2401 0 0 6179 d x 0
        6153 _tstzmultirange -1 f b A f 4534 0 750 751 2400 2401 0 0 6179 d x 0
        6155 _datemultirange -1 f b A f 4535 0 750 751 2400 2401 0 0 6179 i x 0
        6157 _int8multirange -1 f b A f 4536 0 750 751 2400 2401 0 0 6179 d x 0
        10901 citext -1 f b S f 0 10902 10920 10921 10922 10923 0 0 0 i x 100
        10902 _citext -1 f b A f 10901 0 750 751 2400 2401 0 0 6179 i x 100
        10903 hstore -1 f b U f 0 10904 10924 10925 10926 10927 0 0 0 i x 0
        10904 _hstore -1 f b A f 10903 0 750 751 2400 2401 0 0 6179 i x 0
        10905 ltree -1 f b U f 0 10906 10928 10929 10930 10931 0 0 0 i x 0
        10906 _ltree -1 f b A f 10905 0 750 751 2400 2401 0 0 6179 i x 0
        10907 lquery -1 f b U f 0 10908 10932 10933 10934 10935 0 0 0 i x 0
        10908 _lquery -1 f b A f 10907 0 750 751 2400 2401 0 0 6179 i x 0
        10909 ltxtquery -1 f b U f 0 10910 10936 10937 10938 10939 0 0 0 i x 0
        10910 _ltxtquery -1 f b A f 10909 0 750 751 2400 2401 0 0 6179 i x 0
        """;

    /// <summary>oid name result arguments of the functions named above.</summary>
    public const string Functions = """
        31 byteaout 2275 17
        33 charout 2275 18
        34 namein 19 2275
        35 nameout 2275 19
        38 int2in 21 2275
        39 int2out 2275 21
        40 int2vectorin 22 2275
        41 int2vectorout 2275 22
        42 int4in 23 2275
        43 int4out 2275 23
        44 regprocin 24 2275
        45 regprocout 2275 24
        46 textin 25 2275
        47 textout 2275 25
        48 tidin 27 2275
        49 tidout 2275 27
        50 xidin 28 2275
        51 xidout 2275 28
        52 cidin 29 2275
        53 cidout 2275 29
        54 oidvectorin 30 2275
        55 oidvectorout 2275 30
        109 unknownin 705 2275
        110 unknownout 2275 705
        117 point_in 600 2275
        118 point_out 2275 600
        119 lseg_in 601 2275
        120 lseg_out 2275 601
        121 path_in 602 2275
        122 path_out 2275 602
        123 box_in 603 2275
        124 box_out 2275 603
        195 pg_node_tree_in 194 2275
        196 pg_node_tree_out 2275 194
        197 pg_node_tree_recv 194 2281
        198 pg_node_tree_send 17 194
        200 float4in 700 2275
        201 float4out 2275 700
        214 float8in 701 2275
        215 float8out 2275 701
        321 json_in 114 2275
        322 json_out 2275 114
        323 json_recv 114 2281
        324 json_send 17 114
        347 poly_in 604 2275
        348 poly_out 2275 604
        436 macaddr_in 829 2275
        437 macaddr_out 2275 829
        460 int8in 20 2275
        461 int8out 2275 20
        750 array_in 2277 2275 26 23
        751 array_out 2275 2277
        886 cash_in 790 2275
        887 cash_out 2275 790
        910 inet_in 869 2275
        911 inet_out 2275 869
        1031 aclitemin 1033 2275
        1032 aclitemout 2275 1033
        1044 bpcharin 1042 2275 26 23
        1045 bpcharout 2275 1042
        1046 varcharin 1043 2275 26 23
        1047 varcharout 2275 1043
        1084 date_in 1082 2275
        1085 date_out 2275 1082
        1143 time_in 1083 2275 26 23
        1144 time_out 2275 1083
        1150 timestamptz_in 1184 2275 26 23
        1151 timestamptz_out 2275 1184
        1160 interval_in 1186 2275 26 23
        1161 interval_out 2275 1186
        1242 boolin 16 2275
        1243 boolout 2275 16
        1244 byteain 17 2275
        1245 charin 18 2275
        1267 cidr_in 650 2275
        1312 timestamp_in 1114 2275 26 23
        1313 timestamp_out 2275 1114
        1350 timetz_in 1266 2275 26 23
        1351 timetz_out 2275 1266
        1427 cidr_out 2275 650
        1450 circle_in 718 2275
        1451 circle_out 2275 718
        1490 line_in 628 2275
        1491 line_out 2275 628
        1564 bit_in 1560 2275 26 23
        1565 bit_out 2275 1560
        1579 varbit_in 1562 2275 26 23
        1580 varbit_out 2275 1562
        1701 numeric_in 1700 2275 26 23
        1702 numeric_out 2275 1700
        1798 oidin 26 2275
        1799 oidout 2275 26
        2212 regprocedurein 2202 2275
        2213 regprocedureout 2275 2202
        2214 regoperin 2203 2275
        2215 regoperout 2275 2203
        2216 regoperatorin 2204 2275
        2217 regoperatorout 2275 2204
        2218 regclassin 2205 2275
        2219 regclassout 2275 2205
        2220 regtypein 2206 2275
        2221 regtypeout 2275 2206
        2290 record_in 2249 2275 26 23
        2291 record_out 2275 2249
        2294 any_in 2276 2275
        2295 any_out 2275 2276
        2296 anyarray_in 2277 2275
        2297 anyarray_out 2275 2277
        2298 void_in 2278 2275
        2299 void_out 2275 2278
        2300 trigger_in 2279 2275
        2301 trigger_out 2275 2279
        2312 anyelement_in 2283 2275
        2313 anyelement_out 2275 2283
        2400 array_recv 2277 2281 26 23
        2401 array_send 17 2277
        2402 record_recv 2249 2281 26 23
        2403 record_send 17 2249
        2404 int2recv 21 2281
        2405 int2send 17 21
        2406 int4recv 23 2281
        2407 int4send 17 23
        2408 int8recv 20 2281
        2409 int8send 17 20
        2410 int2vectorrecv 22 2281
        2411 int2vectorsend 17 22
        2412 bytearecv 17 2281
        2413 byteasend 17 17
        2414 textrecv 25 2281
        2415 textsend 17 25
        2416 unknownrecv 705 2281
        2417 unknownsend 17 705
        2418 oidrecv 26 2281
        2419 oidsend 17 26
        2420 oidvectorrecv 30 2281
        2421 oidvectorsend 17 30
        2422 namerecv 19 2281
        2423 namesend 17 19
        2424 float4recv 700 2281
        2425 float4send 17 700
        2426 float8recv 701 2281
        2427 float8send 17 701
        2428 point_recv 600 2281
        2429 point_send 17 600
        2430 bpcharrecv 1042 2281 26 23
        2431 bpcharsend 17 1042
        2432 varcharrecv 1043 2281 26 23
        2433 varcharsend 17 1043
        2434 charrecv 18 2281
        2435 charsend 17 18
        2436 boolrecv 16 2281
        2437 boolsend 17 16
        2438 tidrecv 27 2281
        2439 tidsend 17 27
        2440 xidrecv 28 2281
        2441 xidsend 17 28
        2442 cidrecv 29 2281
        2443 cidsend 17 29
        2444 regprocrecv 24 2281
        2445 regprocsend 17 24
        2446 regprocedurerecv 2202 2281
        2447 regproceduresend 17 2202
        2448 regoperrecv 2203 2281
        2449 regopersend 17 2203
        2450 regoperatorrecv 2204 2281
        2451 regoperatorsend 17 2204
        2452 regclassrecv 2205 2281
        2453 regclasssend 17 2205
        2454 regtyperecv 2206 2281
        2455 regtypesend 17 2206
        2456 bit_recv 1560 2281 26 23
        2457 bit_send 17 1560
        2458 varbit_recv 1562 2281 26 23
        2459 varbit_send 17 1562
        2460 numeric_recv 1700 2281 26 23
        2461 numeric_send 17 1700
        2468 date_recv 1082 2281
        2469 date_send 17 1082
        2470 time_recv 1083 2281 26 23
        2471 time_send 17 1083
        2472 timetz_recv 1266 2281 26 23
        2473 timetz_send 17 1266
        2474 timestamp_recv 1114 2281 26 23
        2475 timestamp_send 17 1114
        2476 timestamptz_recv 1184 2281 26 23
        2477 timestamptz_send 17 1184
        2478 interval_recv 1186 2281 26 23
        2479 interval_send 17 1186
        2480 lseg_recv 601 2281
        2481 lseg_send 17 601
        2482 path_recv 602 2281
        2483 path_send 17 602
        2484 box_recv 603 2281
        2485 box_send 17 603
        2486 poly_recv 604 2281
        2487 poly_send 17 604
        2488 line_recv 628 2281
        2489 line_send 17 628
        2490 circle_recv 718 2281
        2491 circle_send 17 718
        2492 cash_recv 790 2281
        2493 cash_send 17 790
        2494 macaddr_recv 829 2281
        2495 macaddr_send 17 829
        2496 inet_recv 869 2281
        2497 inet_send 17 869
        2498 cidr_recv 650 2281
        2499 cidr_send 17 650
        2502 anyarray_recv 2277 2281
        2503 anyarray_send 17 2277
        2777 anynonarray_in 2776 2275
        2778 anynonarray_out 2275 2776
        2597 domain_in 2276 2275 26 23
        2598 domain_recv 2276 2281 26 23
        2893 xml_in 142 2275
        2894 xml_out 2275 142
        2898 xml_recv 142 2281
        2899 xml_send 17 142
        2939 txid_snapshot_in 2970 2275
        2940 txid_snapshot_out 2275 2970
        2941 txid_snapshot_recv 2970 2281
        2942 txid_snapshot_send 17 2970
        3229 pg_lsn_in 3220 2275
        3230 pg_lsn_out 2275 3220
        3238 pg_lsn_recv 3220 2281
        3239 pg_lsn_send 17 3220
        3446 macaddr8_recv 774 2281
        3447 macaddr8_send 17 774
        3504 anyenum_in 3500 2275
        3505 anyenum_out 2275 3500
        3506 enum_in 3500 2275 26
        3507 enum_out 2275 3500
        3532 enum_recv 3500 2281 26
        3533 enum_send 17 3500
        2902 varbittypmodin 23 1263
        2903 intervaltypmodin 23 1263
        2904 intervaltypmodout 2275 23
        2905 timestamptypmodin 23 1263
        2906 timestamptypmodout 2275 23
        2907 timestamptztypmodin 23 1263
        2908 timestamptztypmodout 2275 23
        2909 timetypmodin 23 1263
        2910 timetypmodout 2275 23
        2911 timetztypmodin 23 1263
        2912 timetztypmodout 2275 23
        2913 bpchartypmodin 23 1263
        2914 bpchartypmodout 2275 23
        2915 varchartypmodin 23 1263
        2916 varchartypmodout 2275 23
        2917 numerictypmodin 23 1263
        2918 numerictypmodout 2275 23
        2919 bittypmodin 23 1263
        2920 bittypmodout 2275 23
        2921 varbittypmodout 2275 23
        2952 uuid_in 2950 2275
        2953 uuid_out 2275 2950
        2961 uuid_recv 2950 2281
        2962 uuid_send 17 2950
        3120 void_recv 2278 2281
        3121 void_send 17 2278
        3610 tsvectorin 3614 2275
        3611 tsvectorout 2275 3614
        3612 tsqueryin 3615 2275
        3613 tsqueryout 2275 3615
        3638 tsvectorsend 17 3614
        3639 tsvectorrecv 3614 2281
        3640 tsquerysend 17 3615
        3641 tsqueryrecv 3615 2281
        3736 regconfigin 3734 2275
        3737 regconfigout 2275 3734
        3738 regconfigrecv 3734 2281
        3739 regconfigsend 17 3734
        3771 regdictionaryin 3769 2275
        3772 regdictionaryout 2275 3769
        3773 regdictionaryrecv 3769 2281
        3774 regdictionarysend 17 3769
        3803 jsonb_send 17 3802
        3804 jsonb_out 2275 3802
        3805 jsonb_recv 3802 2281
        3806 jsonb_in 3802 2275
        3832 anyrange_in 3831 2275 26 23
        3833 anyrange_out 2275 3831
        3834 range_in 3831 2275 26 23
        3835 range_out 2275 3831
        3836 range_recv 3831 2281 26 23
        3837 range_send 17 3831
        4001 jsonpath_in 4072 2275
        4002 jsonpath_recv 4072 2281
        4003 jsonpath_out 2275 4072
        4004 jsonpath_send 17 4072
        4084 regnamespacein 4089 2275
        4085 regnamespaceout 2275 4089
        4087 regnamespacerecv 4089 2281
        4088 regnamespacesend 17 4089
        4092 regroleout 2275 4096
        4094 regrolerecv 4096 2281
        4095 regrolesend 17 4096
        4098 regrolein 4096 2275
        4110 macaddr8_in 774 2275
        4111 macaddr8_out 2275 774
        4193 regcollationin 4191 2275
        4194 regcollationout 2275 4191
        4196 regcollationrecv 4191 2281
        4197 regcollationsend 17 4191
        4226 anycompatiblemultirange_in 4538 2275 26 23
        4227 anycompatiblemultirange_out 2275 4538
        4229 anymultirange_in 4537 2275 26 23
        4230 anymultirange_out 2275 4537
        4231 multirange_in 4537 2275 26 23
        4232 multirange_out 2275 4537
        4233 multirange_recv 4537 2281 26 23
        4234 multirange_send 17 4537
        5055 pg_snapshot_in 5038 2275
        5056 pg_snapshot_out 2275 5038
        5057 pg_snapshot_recv 5038 2281
        5058 pg_snapshot_send 17 5038
        5070 xid8in 5069 2275
        5081 xid8out 2275 5069
        5082 xid8recv 5069 2281
        5083 xid8send 17 5069
        5086 anycompatible_in 5077 2275
        5087 anycompatible_out 2275 5077
        5088 anycompatiblearray_in 5078 2275
        5089 anycompatiblearray_out 2275 5078
        5090 anycompatiblearray_recv 5078 2281
        5091 anycompatiblearray_send 17 5078
        5092 anycompatiblenonarray_in 5079 2275
        5093 anycompatiblenonarray_out 2275 5079
        5094 anycompatiblerange_in 5080 2275 26 23
        5095 anycompatiblerange_out 2275 5080
        6098 jsonb_subscript_handler 2281 2281
        6179 array_subscript_handler 2281 2281
        6180 raw_array_subscript_handler 2281 2281
        10920 citextin 10901 2275
        10921 citextout 2275 10901
        10922 citextrecv 10901 2281
        10923 citextsend 17 10901
        10924 hstore_in 10903 2275
        10925 hstore_out 2275 10903
        10926 hstore_recv 10903 2281
        10927 hstore_send 17 10903
        10928 ltree_in 10905 2275
        10929 ltree_out 2275 10905
        10930 ltree_recv 10905 2281
        10931 ltree_send 17 10905
        10932 lquery_in 10907 2275
        10933 lquery_out 2275 10907
        10934 lquery_recv 10907 2281
        10935 lquery_send 17 10907
        10936 ltxtq_in 10909 2275
        10937 ltxtq_out 2275 10909
        10938 ltxtq_recv 10909 2281
        10939 ltxtq_send 17 10909
        """;
}
