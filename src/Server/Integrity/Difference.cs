namespace Picodata.Server;

/// <summary>One way in which the present state differs from a signed list.</summary>
/// <param name="Entry">The name in the list, such as <c>program: file picodata.dll</c>.</param>
/// <param name="Change">One of the constants, or why the entry could not be checked.</param>
internal sealed record Difference(string Entry, string Change)
{
    public const string Added = "was added", Changed = "was changed", Removed = "was removed", Unreadable = "cannot be read";

    /// <summary>The controlled object: program, dbms, database or procedure.</summary>
    public string Object => Entry.Split(": ", 2)[0];

    public string Name => Entry.Split(": ", 2)[^1];

    /// <summary>False when the check itself failed, which says nothing about the content.</summary>
    public bool IsProven => Change is Added or Changed or Removed;

    /// <param name="found">An empty digest stands for an entry that cannot be read.</param>
    public static List<Difference> Between(IReadOnlyDictionary<string, string> listed, IReadOnlyDictionary<string, string> found) =>
    [
        .. from name in listed.Keys.Union(found.Keys).Order(StringComparer.Ordinal)
           let before = listed.GetValueOrDefault(name)
           let now = found.GetValueOrDefault(name)
           where before != now
           select new Difference(name, before is null ? Added : now is null ? Removed : now.Length == 0 ? Unreadable : Changed),
    ];

    /// <summary>The first few in one line.</summary>
    public static string Summary(IReadOnlyList<Difference> all, int most) =>
        string.Join("; ", all.Take(most)) + (all.Count > most ? $"; and {all.Count - most} more" : "");

    public override string ToString() => $"{Name} {Change}";
}
