namespace Picodata.EndToEnd.Plugins;

/// <summary>
/// Makes pipelines of commands whose replies do not depend on chance or on the exact time. A capital letter in a shape stands for one of
/// its values. Few keys and values make commands meet, and some commands are cut short or get a wrong word.
/// </summary>
internal sealed class RedisCommandGenerator(int seed)
{
    private static readonly Dictionary<string, string[]> Values = new()
    {
        ["K"] = ["s1", "s2", "h1", "h2", "l1", "l2", "e1", "e2", "z1", "z2", "\"\"", "\0\xff"],
        ["S"] = ["s1", "s1", "s2", "s2", "K"],
        ["H"] = ["h1", "h1", "h1", "h2", "K"],
        ["L"] = ["l1", "l1", "l1", "l2", "K"],
        ["E"] = ["e1", "e1", "e2", "e2", "K"],
        ["Z"] = ["z1", "z1", "z1", "z2", "K"],
        ["V"] = ["a", "b", "c", "d", "ab", "\"\"", "1", "7", "-3", "\0\xff\r\n", "007"],
        ["I"] = ["0", "0", "1", "2", "3", "-1", "-1", "-2", "-5", "100", "-100", "x", "9223372036854775807"],
        ["C"] = ["0", "1", "2", "3", "50", "-1", "x"],
        ["F"] = ["0", "1", "2", "2", "-1", "1.5", "0.1", "1e3", "1e21", "inf", "-inf", "nan", "x"],
        ["D"] = ["1", "0.5", "-2.25", "1e2", "x", "inf"],
        ["R"] = ["-inf", "+inf", "0", "1", "(1", "2", "(2", "1000", "x"],
        ["X"] = ["-", "+", "[a", "(a", "[c", "(c", "[", "a"],
        ["T"] = ["1", "-1", "0", "4000000000", "4100000000", "4200000000", "x", "9223372036854775807"],
        ["M"] = ["1", "0", "4000000000000", "4100000000000", "x"],
        ["G"] = ["nx", "xx", "gt", "lt", "NX", "ch"],
        ["W"] = ["left", "right", "LEFT", "up"],
        ["P"] = ["*", "s*", "?1", "[hl]*", "[^s]?", "[a-k]\\1", "*[", "a*b*"],
    };

    private static readonly string[] Shapes = """
        get S; mget S K K; strlen S; getrange S I I; set S V; set S V; set K V; set S V G; set S V G get; set S V get; set S V keepttl;
        set S V exat T; set S V pxat M G; set S V ex 900000; set S V ex 0; set S V keepttl exat T; setex S 900000 V; psetex S -1 V;
        setnx S V;
        mset S V K V; msetnx S V S V; getset S V; getdel S; getex S; getex S persist; getex S exat T; append S V; setrange S C V; incr S;
        decr S; incrby S I; decrby S I; set f 1; incrbyfloat f D; del K; del K K; unlink K; exists K K K; touch K; type K; rename K K;
        renamenx K K; dbsize; keys P; expire K 900000; expire K -1; expireat K T; expireat K T G; pexpireat K M G G; persist K; ttl K;
        expiretime K; hset H V V; hset H V V V V; hmset H V V; hsetnx H V V; hget H V; hmget H V V; hdel H V V; hexists H V; hlen H;
        hstrlen H V; hkeys H; hvals H; hgetall H; hincrby H V I; hincrbyfloat hf V D; hscan H 0 count 1000 match P; lpush L V;
        rpush L V V V;
        lpush L V V; lpushx L V; rpushx L V; lpop L; rpop L; lpop L C; rpop L C; llen L; lrange L I I; lrange L 0 -1; lindex L I;
        lset L I V;
        ltrim L I I; lrem L I V; linsert L before V V; linsert L after V V; lmove L L W W; rpoplpush L L; sadd E V; sadd E V V V;
        srem E V V;
        sismember E V; smismember E V V; scard E; smembers E; smove E E V; sinter E E; sunion E E; sdiff E E; sinterstore E E E;
        sunionstore K E E; sdiffstore E E E; spop E 0; spop E 50; srandmember E 50; sscan E 0 count 1000; zadd Z F V; zadd Z F V F V F V;
        zadd Z G F V; zadd Z G G F V F V; zadd Z incr F V; zadd Z G incr F V; zincrby Z F V; zrem Z V V; zscore Z V; zmscore Z V V; zcard Z;
        zcount Z R R; zrank Z V; zrevrank Z V; zrange Z I I; zrange Z 0 -1 withscores; zrange Z I I rev withscores; zrevrange Z I I;
        zrange Z R R byscore limit C C; zrange Z R R byscore rev; zrange Z 0 1 limit 0 1; zrangebyscore Z R R withscores;
        zrevrangebyscore Z R R limit C C; zremrangebyrank Z I I; zremrangebyscore Z R R; zpopmin Z; zpopmax Z C; zscan Z 0 count 1000;
        zadd lex 0 V 0 V; zrangebylex lex X X; zrevrangebylex lex X X limit C C; zrange lex X X bylex; zlexcount lex X X;
        zremrangebylex lex X X; ping; ping V; echo V; select 0; select 1; select 16; select x; nonsense V V; publish V V; discard; exec;
        client setname V; client getname; scan 0 count 1000 match P; scan 0 count 1000 type zset; scan x; unwatch
        """.Split(';', StringSplitOptions.TrimEntries);

    private readonly Random random = new(seed);

    public string[] NextPipeline()
    {
        string[] commands = [.. Enumerable.Range(0, random.Next(1, 9)).Select(_ => NextCommand()).SelectMany(WithExpiry)];
        return random.Next(200) switch
        {
            0 => [.. commands, "flushdb", "dbsize"],
            1 => ["multi", .. commands, "flushall", Fill("rpush L V"), Fill("blpop L L 0.01"), "exec"],
            < 20 => ["multi", .. commands, "exec"],

            // WATCH does not notice a missing key that is created and deleted again.
            < 35 when !commands[0].Contains("xat 1") => [Fill("watch K K K"), commands[0], "multi", .. commands[1..], "exec"],
            _ => commands,
        };
    }

    /// <summary>Redis counts an expired key until something touches it.</summary>
    private static string[] WithExpiry(string command) =>
        command == "dbsize" ? [$"exists {string.Join(' ', Values["K"])}", command] : [command];

    private string NextCommand()
    {
        string[] words = Fill(Shapes[random.Next(Shapes.Length)]).Split(' ');

        // Without their last word, these would depend on chance or on the order of a scan.
        bool mayDamage = !words[0].EndsWith("scan") && words[0] is not ("spop" or "srandmember");
        return string.Join(
            ' ', (mayDamage ? random.Next(40) : -1) switch { 0 when words.Length > 1 => words[..^1], 1 => [.. words, "x"], _ => words });
    }

    private string Fill(string shape) => string.Join(' ', shape.Split(' ').Select(word =>
        Values.TryGetValue(word, out string[]? values) ? Fill(values[random.Next(values.Length)]) : word));
}
