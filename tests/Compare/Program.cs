using System.Net.Sockets;
using Picodata.Compare;
using Picodata.EndToEnd;

const string Usage = """
    dotnet dev.cs compare [FILE.sql ...] [OPTIONS]: puts statements to the product and to PostgreSQL 15, and prints what differs
      --calls N          every function, aggregate, operator and cast with each type that it takes, N times
      --generate N       at least N generated statements
      --features N       the same, of each round only its part on keys, triggers, types and the like
      --inventory check  the lists of types, functions, settings and catalogs, against tests/Compare/missing.txt; "write" updates that
      --seed N           of the first generated round, and of the calls (1)
      --product SOCKET   admin.sock of an instance that runs; else a new one is started
      --postgres SOCKET  of a PostgreSQL with a user and a database admin; else a new one is started
      --accepted FILE    accepted differences (tests/Compare/accepted.txt)
    Exit code: 0 nothing differs, 1 something does, 2 the comparison could not be made.
    """;

var options = new Dictionary<string, string>();
var files = new List<string>();
for (int i = 0; i < args.Length; i++)
{
    if (args[i] is "--calls" or "--generate" or "--features" or "--seed" or "--product" or "--postgres" or "--accepted" or "--inventory"
        && i + 1 < args.Length)
    {
        options[args[i]] = args[++i];
    }
    else if (File.Exists(args[i]))
    {
        files.Add(args[i]);
    }
    else
    {
        return Fail($"\"{args[i]}\" is no file, and no option with its value\n{Usage}");
    }
}

using var interrupted = new CancellationTokenSource();
Console.CancelKeyPress += (_, press) =>
{
    press.Cancel = true;
    interrupted.Cancel();
};

try
{
    (int calls, int generated, int seed) = (Number("--calls", 0), Number("--generate", 0), Number("--seed", 1));
    int features = Number("--features", 0);
    return files.Count + calls + generated + features == 0 && options.GetValueOrDefault("--inventory") is not ("check" or "write")
        ? Fail(Usage)
        : await CompareAsync(calls, generated, features, seed);
}
catch (Exception problem) when (problem is IOException or SocketException or FormatException or OperationCanceledException)
{
    return Fail(problem.Message);
}

async Task<int> CompareAsync(int calls, int generated, int features, int seed)
{
    var judge = new Judge(options.GetValueOrDefault("--accepted") ?? Path.Combine(InstanceProcess.Root, "tests", "Compare", "accepted.txt"));
    using var folder = new TempDirectory();
    await using PostgresPeer? peer = options.ContainsKey("--postgres") ? null : await PostgresPeer.StartAsync(FindInitdb());

    // neither server waits for the disk
    File.WriteAllText(folder.Sub("config.yaml"), "cluster:\n  name: demo\n  tier:\n    default:\n      wal_mode: write\n");
    using InstanceProcess? instance = options.ContainsKey("--product") ? null : await InstanceProcess.StartAsync(folder.Sub("instance"), "--config", folder.Sub("config.yaml"));
    Task<Sessions> OpenAsync() => Sessions.OpenAsync(instance?.AdminSocket ?? options["--product"], peer?.Socket ?? options["--postgres"], interrupted.Token);

    List<string> outdated = [];
    if (options.TryGetValue("--inventory", out string? mode))
    {
        using Sessions sessions = await OpenAsync();
        string list = Path.Combine(InstanceProcess.Root, "tests", "Compare", "missing.txt");
        outdated = await new Inventory(sessions).CompareAsync(list, writes: mode == "write");
        outdated.ForEach(Console.WriteLine);
    }

    foreach (string file in files)
    {
        using Sessions sessions = await OpenAsync();
        await judge.RunAsync(sessions, Script.Read(file));
    }

    if (calls > 0)
    {
        using Sessions sessions = await OpenAsync();
        await new CatalogCalls(judge, sessions, seed).RunAsync(calls);
    }

    await GeneratedRounds.RunAsync(judge, OpenAsync, seed, generated, featuresOnly: false);
    await GeneratedRounds.RunAsync(judge, OpenAsync, seed, features, featuresOnly: true);
    judge.PrintTotals();
    return judge.Differences + outdated.Count == 0 ? 0 : 1;
}

int Number(string name, int otherwise) => !options.TryGetValue(name, out string? text) ? otherwise
    : int.TryParse(text, out int number) && number >= 0 ? number
    : throw new FormatException($"{name} takes a number, not \"{text}\"");

static string FindInitdb() =>
    $"/usr/lib/postgresql/15/bin:{Environment.GetEnvironmentVariable("PATH")}".Split(':').Select(folder => Path.Combine(folder, "initdb")).FirstOrDefault(File.Exists)
    ?? throw new IOException("initdb is not on PATH: install PostgreSQL 15 (on Debian: apt-get install postgresql-15)");

static int Fail(string message)
{
    Console.Error.WriteLine(message);
    return 2;
}
