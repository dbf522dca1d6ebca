namespace Picodata.EndToEnd.Matrix;

/// <summary>A statement and what it must give: its first value, the SQLSTATE of its error, or <c>ok</c> for no row.</summary>
internal sealed record Check(string Sql, string Expected)
{
    private const string Arrow = " => ";

    public static Check Parse(string line) => line.LastIndexOf(Arrow, StringComparison.Ordinal) is >= 0 and var arrow
        ? new Check(line[..arrow].Trim(), line[(arrow + Arrow.Length)..].Trim())
        : new Check(line.Trim(), "ok");
}

/// <summary>One file of the folder Samples. docs/internals/restore-matrix.md describes its sections.</summary>
internal sealed class Sample
{
    public static readonly string Folder = Path.Combine(InstanceProcess.Root, "tests", "EndToEnd", "Matrix");

    private const string SectionPrefix = "--- ";

    private static readonly string[] SectionNames = ["kinds", "create", "change", "use", "omitted"];

    private readonly Dictionary<string, List<string>> sections = SectionNames.ToDictionary(name => name, _ => new List<string>());

    private Sample(string file)
    {
        Schema = Path.GetFileNameWithoutExtension(file);
        List<string>? open = null;
        foreach (string line in File.ReadLines(file))
        {
            if (line.StartsWith(SectionPrefix, StringComparison.Ordinal))
            {
                open = sections.GetValueOrDefault(line[SectionPrefix.Length..])
                    ?? throw new InvalidDataException($"{file}: unknown section {line}");
            }
            else if (line.Length > 0 && !line.StartsWith("--", StringComparison.Ordinal))
            {
                (open ?? throw new InvalidDataException($"{file}: a statement stands before the first section")).Add(line);
            }
        }
    }

    /// <summary>All samples, or those that the variable MATRIX_SAMPLES names, separated by commas.</summary>
    public static IReadOnlyList<Sample> All { get; } =
    [
        .. Directory.GetFiles(Path.Combine(Folder, "Samples"), "*.sql")
            .Order(StringComparer.Ordinal)
            .Select(file => new Sample(file))
            .Where(sample => Environment.GetEnvironmentVariable("MATRIX_SAMPLES")?.Split(',').Contains(sample.Schema) != false),
    ];

    /// <summary>The schema that holds the sample's objects. It has the name of the file.</summary>
    public string Schema { get; }

    public string Create => $"CREATE SCHEMA {Schema}; GRANT USAGE ON SCHEMA {Schema} TO PUBLIC;\n{Script("create")}";

    public string Change => Script("change");

    public IEnumerable<Check> Uses => sections["use"].Select(Check.Parse);

    /// <summary>What no backup holds. A restore into a running cluster must name it.</summary>
    public IEnumerable<string> Omitted => sections["omitted"];

    /// <summary>The kinds that the sample stands for, each with a query that finds an object of that kind.</summary>
    public IEnumerable<(string Kind, string Query)> Kinds =>
        sections["kinds"].Select(line => line.Split(" | ", 2)).SelectMany(parts => parts[0].Split(' ').Select(kind => (kind, parts[1])));

    private string Script(string section) => $"SET search_path = {Schema};\n{string.Join('\n', sections[section])}\n";
}
