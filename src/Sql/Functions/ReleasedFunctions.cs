using System.Collections.Frozen;

namespace Picodata.Sql.Functions;

/// <summary>
/// The names in <c>pg_proc</c> of release 0.2.0. A user's function comes before any other built-in one of its name, because it may be
/// older. A member of that release cannot bind such a built-in function either.
/// </summary>
internal static class ReleasedFunctions
{
    public static FrozenSet<string> Names { get; } = Read();

    public static bool Lack(string name) => !Names.Contains(name);

    private static FrozenSet<string> Read()
    {
        using var reader = new StreamReader(typeof(ReleasedFunctions).Assembly.GetManifestResourceStream("functions-0.2.0.txt")!);
        return reader.ReadToEnd().Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries).ToFrozenSet(StringComparer.Ordinal);
    }
}
