#!/usr/bin/env dotnet
// The one developer entry: dotnet dev.cs <verb>. Without a verb it lists them.
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

string root = FindRoot(), calledIn = Directory.GetCurrentDirectory();
Directory.SetCurrentDirectory(root);
string verb = args.FirstOrDefault() ?? "help";
string[] rest = args.Skip(1).ToArray();
(string Project, string Assembly)[] suites = [("tests/Unit", "Unit"), ("tests/Cluster", "ClusterUnit"), ("tests/EndToEnd", "EndToEnd")];

return verb switch
{
    "build" => Build("Picodata.slnx"),
    "test" => Test(rest),
    "golden" => Golden(rest),
    "compare" => Compare(rest),
    "bench" => Run("dotnet", ["run", "--project", "bench", "-c", "Release", "--", .. rest]),
    "pack" when rest is ["plugins"] => Run("packaging/plugin/pack"),
    "pack" => Run("packaging/pack", rest),
    "cluster" => Cluster(rest),
    "sql" => Run("psql", ["-h", "127.0.0.1", "-p", "4327", "-U", "admin", .. rest]),
    "tidy" => TestRun("tests/Unit", "Unit", ["-class", "Picodata.Unit.TidyTests"], "tidy").Failed == 0 ? 0 : 1,
    _ => Help(),
};

int Help()
{
    Console.WriteLine("""
        dotnet dev.cs <verb>
          build              build everything (Release)
          test               the everyday tests that need nothing but the SDK (under 6 minutes on 2 cores)
          test ci            those that take their time, and those that need more: PostgreSQL, tarantool, Swift, network namespaces; .ci/run installs them, and what is missing fails
          test turn N        the tests of `test ci` that take turns: the commit's hash selects a turn from 0 to 5, and this runs another
          test slice [MIN]   the long tests that this commit's hash selects, shortened, for 2 minutes or MIN; `test ci` ends with them
          test long          the long tests (kill -9 loops, hot copies, fuzzing, damage); those whose programs are missing are skipped
          test all           all tests; `all` and `long` show progress, and a second run on the same commit skips what has passed
          test NAME          everyday tests of both kinds in classes whose name contains it
          golden [--rewrite] the golden scripts; --rewrite accepts what the product prints now
          compare FILE.sql   puts each statement to the product and to PostgreSQL 15, and prints what differs
          bench [WHAT]       benchmarks side by side with PostgreSQL and Tarantool, as ratios
          pack [x64|arm64]   the tool, archives, .deb, .rpm, Dockerfile, chart and role, into artifacts/packages
          pack plugins       only the API, test host and template for plugins, and the cache plugin; needs only the SDK
          cluster [N]        N instances (3) in artifacts/dev, each in a zone of its own, replication factor 2; Ctrl+C stops them
          sql [ARGS]         psql as admin to a local instance
          tidy               only the check of what the team agreed on
        """);
    return verb == "help" ? 0 : 1;
}

// Instances on loopback: iproto from 3301, PostgreSQL from 4327, HTTP from 5327. A Ctrl+C goes to all of them.
int Cluster(string[] options)
{
    int count = options.Length > 0 && int.TryParse(options[0], out int given) ? given : 3;
    if (Build("src/Server") != 0)
    {
        return 1;
    }

    Console.CancelKeyPress += (_, press) => press.Cancel = true;
    var instances = new List<Process>();
    for (int i = 1; i <= count; i++)
    {
        Directory.CreateDirectory($"artifacts/dev/i{i}");
        string[] arguments =
        [
            "run", "--instance-dir", $"artifacts/dev/i{i}", "--iproto-listen", $"127.0.0.1:{3300 + i}", "--pg-listen", $"127.0.0.1:{4326 + i}",
            "--http-listen", $"127.0.0.1:{5326 + i}", "--peer", "127.0.0.1:3301", "--init-replication-factor", "2", "--failure-domain", $"zone=z{i}",
            "--log", $"artifacts/dev/i{i}.log",
        ];
        instances.Add(Process.Start("./picodata", arguments));
        Console.WriteLine($"instance {i}: psql -h 127.0.0.1 -p {4326 + i} -U admin; log in artifacts/dev/i{i}.log");
    }

    Console.WriteLine("./picodata status tells how they are");
    instances.ForEach(instance => instance.WaitForExit());
    return instances.Max(instance => instance.ExitCode);
}

int Compare(string[] options)
{
    if (Run("./picodata", "--version") != 0)
    {
        return 2;
    }

    Directory.SetCurrentDirectory(calledIn);
    return Run("dotnet", ["run", "--project", Path.Combine(root, "tests", "Compare"), "-c", "Release", "--", .. options]);
}

int Golden(string[] options)
{
    if (options.Contains("--rewrite"))
    {
        Environment.SetEnvironmentVariable("GOLDEN_REWRITE", "1");
    }

    return Test(["Golden"]);
}

int Test(string[] options)
{
    string? turn = options is ["turn", var given] ? given : null;
    bool onlyLong = options.Contains("long"), all = onlyLong || options.Contains("all"), peers = options.Contains("ci") || turn is not null;
    string? name = turn is null ? options.FirstOrDefault(option => option is not ("all" or "long" or "ci")) : null;
    if (Build("Picodata.slnx") != 0)
    {
        return 1;
    }

    // Most processes of the tests live for seconds, and would spend a third of their time on compiling and on protecting the new code.
    // Hot code still reaches the same tiers as in production: after 4,096 calls instead of 30.
    Environment.SetEnvironmentVariable("DOTNET_TC_CallCountThreshold", "0x1000");
    Environment.SetEnvironmentVariable("DOTNET_EnableWriteXorExecute", "0");
    var filter = new List<string>();
    if (!all || onlyLong)
    {
        filter.AddRange([onlyLong ? "-trait" : "-trait-", "speed=long"]);
    }

    if (peers)
    {
        filter.AddRange(["-trait", "peer=*", "-trait", "speed=slow"]);
        Environment.SetEnvironmentVariable("PICODATA_TEST_REQUIRE_PEERS", "1");
    }
    else if (!all && name is null)
    {
        filter.AddRange(["-trait-", "peer=*", "-trait-", "speed=slow"]);
    }

    if (name is not null)
    {
        filter.AddRange(["-class", $"*{name}*"]);
    }

    var watch = Stopwatch.StartNew();
    List<Outcome> outcomes = name == "slice" ? []
        : all ? ResumableRun(filter)
        : turn is not null ? [TestRun(suites[^1].Project, suites[^1].Assembly, ["-trait", $"turn={turn}", "-trait-", "speed=long"], "turn")]
        : peers ? RunForCi(name is null ? [.. filter, .. WithoutOtherTurns()] : filter)
        : [.. suites.Select(suite => TestRun(suite.Project, suite.Assembly, filter, "everyday"))];
    if (name == "slice" || (peers && name is null && turn is null))
    {
        outcomes.AddRange(Slice(TimeSpan.FromMinutes(options is ["slice", var minutes] ? int.Parse(minutes) : 2)));
    }

    Outcome sum = new(outcomes.Sum(one => one.Total), outcomes.Sum(one => one.Failed), outcomes.Sum(one => one.Skipped));
    Console.WriteLine($"finished in {watch.Elapsed.TotalSeconds:F0} s");
    foreach (string failure in outcomes.SelectMany(one => one.Failures))
    {
        Console.WriteLine($"failed: {failure}");
    }

    Console.WriteLine($"{sum.Total - sum.Failed - sum.Skipped} passed, {sum.Failed} failed, {sum.Skipped} skipped");
    return sum.Failed == 0 && sum.Total > 0 ? 0 : 1;
}

// The slow tests of the first two programs use one core each, so these run together. The end-to-end tests use all cores.
List<Outcome> RunForCi(List<string> filter)
{
    Outcome RunSuite((string Project, string Assembly) suite) => TestRun(suite.Project, suite.Assembly, filter, "ci");
    return [.. Task.WhenAll(suites[..^1].Select(suite => Task.Run(() => RunSuite(suite)))).Result, RunSuite(suites[^1])];
}

// All end-to-end tests together would take CI past its hour, so the classes with the trait "turn" run for one commit in six.
IEnumerable<string> WithoutOtherTurns()
{
    const int turns = 6;
    int own = Convert.ToInt32(Output("git", "rev-parse", "HEAD")[..6], 16) % turns;
    Console.WriteLine($"this commit has turn {own}");
    return Enumerable.Range(0, turns).Where(other => other != own).SelectMany(other => new[] { "-trait-", $"turn={other}" });
}

// Runs long tests one at a time, in an order that the commit decides, and starts none after the given time. Of a theory it runs one row.
// A test whose outside program is missing is skipped, because CI does not install the applications.
List<Outcome> Slice(TimeSpan length)
{
    string commit = Output("git", "rev-parse", "HEAD").Trim();
    string Rank(string name) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(commit + name)));
    var chosen = suites.SelectMany(suite => TestCases(suite.Project, suite.Assembly, ["-trait", "speed=long", "-trait-", "slice=never"]))
        .GroupBy(test => test.Method).OrderBy(rows => Rank(rows.Key)).Select(rows => rows.MinBy(row => Rank(row.Name))!).ToList();

    Environment.SetEnvironmentVariable("PICODATA_BRIEF", "1");
    Environment.SetEnvironmentVariable("PICODATA_TEST_REQUIRE_PEERS", null);
    var outcomes = new List<Outcome>();
    var watch = Stopwatch.StartNew();
    foreach (TestCase test in chosen.TakeWhile(_ => watch.Elapsed < length))
    {
        Console.WriteLine($"== slice: {test.Name}");
        outcomes.Add(TestRun(test.Project, test.Assembly, ["-preEnumerateTheories", "-id", test.Id], "slice"));
    }

    return outcomes;
}

// Runs the tests that have not yet passed on this commit. A run takes hours, so an interruption or one failure must not waste it.
List<Outcome> ResumableRun(List<string> filter)
{
    var journal = new Journal(JournalPath());
    List<TestCase> all = [.. suites.SelectMany(suite => TestCases(suite.Project, suite.Assembly, filter))];
    List<TestCase> open = all.FindAll(test => !journal.Has(Verdict.Passed, test));
    Console.WriteLine($"{open.Count} of {all.Count} tests have yet to pass; delete {journal.Path} to run all again");

    var progress = new Progress(journal, open);
    foreach (IGrouping<string, TestCase> suite in open.GroupBy(test => TestProgram(test.Project, test.Assembly)))
    {
        IEnumerable<string> ids = suite.SelectMany(test => new[] { "-id", test.Id });
        string[] arguments = ["-noColor", "-reporter", "json", "-preEnumerateTheories", .. ids];
        using Process process = Process.Start(new ProcessStartInfo(suite.Key, arguments) { RedirectStandardOutput = true })!;
        while (process.StandardOutput.ReadLine() is { } line)
        {
            progress.Read(line);
        }

        process.WaitForExit();
        progress.EndProgram(suite, process.ExitCode);
    }

    foreach (TestCase test in all.Where(test => journal.Has(Verdict.Passed, test) && journal.Has(Verdict.Failed, test)))
    {
        Console.WriteLine($"passed, but failed earlier on this commit: {test.Name}");
    }

    return [new Outcome(all.Count - open.Count, 0, 0), .. progress.Outcomes];
}

// Results count only for the same sources and the same variables that shorten tests. With uncommitted changes nothing is resumed.
string JournalPath()
{
    IEnumerable<string> variables = Environment.GetEnvironmentVariables().Keys.Cast<string>()
        .Where(name => name.StartsWith("PICODATA_", StringComparison.Ordinal)).Order(StringComparer.Ordinal)
        .Select(name => $"{name}={Environment.GetEnvironmentVariable(name)}");
    string sources = Output("git", "status", "--porcelain") == "" ? Output("git", "rev-parse", "HEAD").Trim() : "";
    string key = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', [sources, .. variables]))));
    string path = Path.Combine(Directory.CreateDirectory("artifacts/test-results").FullName, $"{key[..12]}.tsv");
    if (sources == "")
    {
        File.Delete(path);
    }

    return path;
}

List<TestCase> TestCases(string project, string assembly, List<string> filter)
{
    string listed = Output(TestProgram(project, assembly), ["-noColor", "-preEnumerateTheories", .. filter, "-list", "full/json"]);
    using var list = JsonDocument.Parse(listed);
    return
    [
        .. list.RootElement.EnumerateArray().Select(test => new TestCase(
            project, assembly, $"{test.GetProperty("Class")}.{test.GetProperty("Method")}", $"{test.GetProperty("DisplayName")}",
            $"{test.GetProperty("ID")}")).DistinctBy(test => test.Id),
    ];
}

string TestProgram(string project, string assembly) => Path.Combine(root, project, "bin", "Release", "net10.0", "Picodata." + assembly);

// Runs one test program (xunit v3 projects are executables) and reads its closing figures. A runner that dies without
// closing figures counts as a failure, however many tests had passed before.
Outcome TestRun(string project, string assembly, List<string> filter, string kind)
{
    string program = TestProgram(project, assembly);
    if (!File.Exists(program) && Build(project) != 0)
    {
        return new Outcome(1, 1, 0);
    }

    var start = new ProcessStartInfo(program) { RedirectStandardOutput = true };
    string report = Path.Combine(Directory.CreateDirectory("artifacts/test-results").FullName, $"{assembly}.{kind}.xml");
    Array.ForEach(["-noColor", "-xml", report], start.ArgumentList.Add);
    filter.ForEach(start.ArgumentList.Add);

    // A test that hangs never gets a verdict, so the program has to name it while it runs.
    Array.ForEach(["-longRunning", kind == "everyday" ? "120" : "600"], start.ArgumentList.Add);
    Console.WriteLine($"== {assembly}");
    using Process process = Process.Start(start)!;
    Outcome? outcome = null;
    var failures = new List<string>();
    bool isOfPassed = false;
    for (string before = ""; process.StandardOutput.ReadLine() is { } line; before = line)
    {
        // With -longRunning the program also prints the output of tests that have passed.
        isOfPassed = Regex.IsMatch(line, isOfPassed ? @"^ {6}| \[PASS]$" : @" \[PASS]$");
        if (!isOfPassed && !Regex.IsMatch(line, "^(xUnit.net v3 |  (Discovering|Discovered|Starting|Finished): |=== TEST EXECUTION SUMMARY)"))
        {
            Console.WriteLine(line);
        }

        if (before.EndsWith(" [FAIL]", StringComparison.Ordinal))
        {
            failures.Add($"{before[..^" [FAIL]".Length].Trim()}: {line.Trim()}");
        }

        Match match = Regex.Match(line, @"Total: (\d+),.*Errors: (\d+), Failed: (\d+), Skipped: (\d+), Not Run: (\d+)");
        if (match.Success)
        {
            int Group(int index) => int.Parse(match.Groups[index].Value);
            outcome = new Outcome(Group(1) - Group(5), Group(2) + Group(3), Group(4)); // not run are those that only somebody who names them wants
        }
        else if (filter.Contains("-class") && line.EndsWith("Total: 0", StringComparison.Ordinal))
        {
            outcome = new Outcome(0, 0, 0); // the classes that were asked for are in another program
        }
    }

    process.WaitForExit();
    if (outcome is null || (process.ExitCode != 0 && outcome.Failed == 0))
    {
        Console.WriteLine($"{assembly}: the test program ended with exit code {process.ExitCode} and without a verdict");
        return new Outcome((outcome?.Total ?? 0) + 1, (outcome?.Failed ?? 0) + 1, outcome?.Skipped ?? 0)
        {
            Failures = [.. failures, $"{assembly} ended without a verdict"],
        };
    }

    return outcome with { Failures = failures };
}

// The compiler needs about 40 % less processor time when the runtime does not profile it.
int Build(string project) =>
    Run("env", "DOTNET_TieredPGO=0", "dotnet", "build", project, "-c", "Release", "-v", "quiet", "--nologo");

int Run(string program, params string[] arguments)
{
    using Process process = Process.Start(new ProcessStartInfo(program, arguments))!;
    process.WaitForExit();
    return process.ExitCode;
}

static string Output(string program, params string[] arguments)
{
    using Process process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
    return process.StandardOutput.ReadToEnd();
}

static string FindRoot()
{
    for (DirectoryInfo? folder = new(Directory.GetCurrentDirectory()); folder is not null; folder = folder.Parent)
    {
        if (File.Exists(Path.Combine(folder.FullName, "Picodata.slnx")))
        {
            return folder.FullName;
        }
    }

    throw new InvalidOperationException("start dev.cs inside of the repository (no Picodata.slnx found upwards)");
}

internal sealed record Outcome(int Total, int Failed, int Skipped)
{
    /// <summary>Each failed test with the first line of its message. They are repeated at the end, which even a cut log has.</summary>
    public IReadOnlyList<string> Failures { get; init; } = [];
}

internal sealed record TestCase(string Project, string Assembly, string Method, string Name, string Id);

internal enum Verdict
{
    Passed,
    Failed,
    Skipped,
}

/// <summary>A file with one line for each finished test: verdict, id, seconds and name.</summary>
internal sealed class Journal(string path)
{
    private readonly HashSet<string> entries =
        File.Exists(path) ? [.. File.ReadLines(path).Select(line => string.Join('\t', line.Split('\t').Take(2)))] : [];

    public string Path => path;

    public bool Has(Verdict verdict, TestCase test) => entries.Contains($"{verdict}\t{test.Id}");

    public void Add(Verdict verdict, TestCase test, double seconds)
    {
        entries.Add($"{verdict}\t{test.Id}");
        File.AppendAllText(path, $"{verdict}\t{test.Id}\t{seconds:F1}\t{test.Name.ReplaceLineEndings(" ")}\n");
    }
}

/// <summary>Reads the JSON messages of the test programs, prints failures and slow tests, and writes each verdict to the journal.</summary>
internal sealed class Progress(Journal journal, List<TestCase> tests)
{
    private readonly Dictionary<string, TestCase> unfinished = tests.ToDictionary(test => test.Id);
    private bool hasProgramFailed;

    public List<Outcome> Outcomes { get; } = [];

    public void Read(string line)
    {
        if (!line.StartsWith("{\"$type\"", StringComparison.Ordinal))
        {
            Console.WriteLine(line); // written by a test
            return;
        }

        using var document = JsonDocument.Parse(line);
        JsonElement message = document.RootElement;
        string type = message.GetProperty("$type").GetString()!;
        if (type == "test-case-finished")
        {
            Finish(message);
        }
        else if (message.TryGetProperty("Messages", out JsonElement reasons))
        {
            JsonElement[] lines = [.. reasons.EnumerateArray(), .. message.GetProperty("StackTraces").EnumerateArray()];
            Console.WriteLine($"{type}: {string.Join('\n', lines)}");
            if (type != "test-failed")
            {
                Count(new Outcome(1, 1, 0)); // the clean-up of a fixture, which belongs to no test
            }
        }
    }

    /// <summary>A test without a verdict has failed, and so has a program that ends with an error that no test explains.</summary>
    public void EndProgram(IEnumerable<TestCase> started, int exitCode)
    {
        int missing = started.Count(test => unfinished.Remove(test.Id));
        if (missing > 0 || (exitCode != 0 && !hasProgramFailed))
        {
            Console.WriteLine($"the test program ended with exit code {exitCode}, and {missing} tests have no verdict");
            Count(new Outcome(Math.Max(missing, 1), Math.Max(missing, 1), 0));
        }

        hasProgramFailed = false;
    }

    private void Finish(JsonElement message)
    {
        int Tests(string kind) => message.GetProperty($"Tests{kind}").GetInt32();
        unfinished.Remove(message.GetProperty("TestCaseUniqueID").GetString()!, out TestCase? test);
        var outcome = new Outcome(Tests("Total") - Tests("NotRun"), Tests("Failed"), Tests("Skipped"));
        Verdict verdict = outcome.Failed > 0 ? Verdict.Failed
            : outcome.Skipped > 0 || outcome.Total == 0 ? Verdict.Skipped : Verdict.Passed;
        double seconds = message.GetProperty("ExecutionTime").GetDouble();
        Count(outcome);
        journal.Add(verdict, test!, seconds);
        if (verdict != Verdict.Passed || seconds >= 1)
        {
            Console.WriteLine($"[{tests.Count - unfinished.Count}/{tests.Count}] {verdict} in {seconds:F0} s: {test!.Name}");
        }
    }

    private void Count(Outcome outcome)
    {
        Outcomes.Add(outcome);
        hasProgramFailed |= outcome.Failed > 0;
    }
}
