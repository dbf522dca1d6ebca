using System.Collections.Frozen;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>The function of the extension <c>unaccent</c>. Its rules are in <c>unaccent.txt</c>.</summary>
internal static class Unaccent
{
    private static readonly Lazy<FrozenDictionary<Rune, string>> Rules = new(Load);

    public static void Add(FunctionBuilder builder)
    {
        // As in PostgreSQL they are stable, so an index needs an immutable function of the user's around them.
        builder.Scalar("unaccent", [SqlType.Text], SqlType.Text, (a, _) => Apply(a[0].AsText), Volatility.Stable);
        builder.Scalar("unaccent", [SqlType.Text, SqlType.Text], SqlType.Text, (a, _) =>
            Apply(a[0].AsText, a[1].AsText), Volatility.Stable);
    }

    private static Datum Apply(string dictionary, string text) => Parsing.Identifiers.Split(dictionary)[^1] == "unaccent"
        ? Apply(text)
        : throw new DbException(SqlStates.UndefinedObject, $"text search dictionary \"{dictionary}\" does not exist");

    private static Datum Apply(string text)
    {
        if (Ascii.IsValid(text))
        {
            return Datum.Text(text);
        }

        var plain = new StringBuilder(text.Length);
        foreach (Rune rune in text.EnumerateRunes())
        {
            RunningStatement.CountStep();
            LargeText.Require(plain.Append(Rules.Value.GetValueOrDefault(rune) ?? rune.ToString()).Length);
        }

        return Datum.Text(plain.ToString());
    }

    private static FrozenDictionary<Rune, string> Load()
    {
        using var reader = new StreamReader(typeof(Unaccent).Assembly.GetManifestResourceStream("unaccent.txt")!);
        return (from line in reader.ReadToEnd().Split('\n')
                let fields = line.Split('\t')
                where fields.Length == 2
                from rune in fields[0].EnumerateRunes()
                select KeyValuePair.Create(rune, fields[1])).ToFrozenDictionary();
    }
}
