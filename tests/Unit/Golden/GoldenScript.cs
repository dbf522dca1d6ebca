using System.Runtime.CompilerServices;

namespace Picodata.Unit.Golden;

/// <summary>
/// Reads scripts with their outputs. A file holds entries <c>statement</c>, <c>----</c>, output, blank line. A statement may begin with <c>@name </c> or <c>@name:user </c>:
/// it is run by the session of that name. <c>&lt;&lt;</c> in a line of its own begins COPY data.
/// </summary>
internal static class GoldenScript
{
    public static string Folder { get; } = Path.Combine(Path.GetDirectoryName(ThisFile())!, "sql");

    public static IEnumerable<string> Files => Directory.GetFiles(Folder, "*.txt").Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal);

    public static IEnumerable<Entry> Entries(string script) => script.Split("\n\n", StringSplitOptions.RemoveEmptyEntries).Select(text => new Entry(text.TrimEnd('\n')));

    private static string ThisFile([CallerFilePath] string path = "") => path;

    /// <param name="Text">As it stands in the file.</param>
    internal sealed record Entry(string Text)
    {
        public bool IsComment => Text.StartsWith("##", StringComparison.Ordinal);

        /// <summary>All that stands above the output.</summary>
        public string Statement => Text.Split("\n----")[0].TrimEnd('\n');

        /// <summary>Empty for the script's first session.</summary>
        public string Session => Statement.StartsWith('@') ? Statement.Split(' ', 2)[0] : "";

        public string User => Session.Split(':') is [_, string user] ? user : "admin";

        public string Sql => Pieces[0];

        public string? CopyData => Pieces is [_, string data, ..] ? data + "\n" : null;

        private string[] Pieces => (Session.Length == 0 ? Statement : Statement[(Session.Length + 1)..]).Split("\n<<\n");

        /// <summary>The entry as a file has it with this output.</summary>
        public string With(string output) => $"{Statement}\n----\n{output.Replace("\n\n", "\n.\n", StringComparison.Ordinal)}";
    }
}
