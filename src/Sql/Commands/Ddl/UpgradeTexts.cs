using Picodata.Sql.Functions;

namespace Picodata.Sql.Commands;

/// <summary>
/// Keeps the built-in functions, operators and types of this release out of the catalog's texts while a member runs an earlier one.
/// That member binds a table's indexes for each query. It binds the defaults and checks for each write when it becomes the primary.
/// </summary>
internal sealed class UpgradeTexts
{
    private readonly HashSet<(string What, string Text)> earlier;

    private UpgradeTexts(DdlContext context) => earlier = [.. SharedTexts(context).Select(text => (text.What, text.Text))];

    /// <summary>Call this before a command runs. Null when all members have this release.</summary>
    public static UpgradeTexts? Before(DdlContext context) => IsMixed(context) ? new(context) : null;

    /// <summary>0A000 when the command has stored a text that an earlier member could not bind.</summary>
    public void CheckNew(DdlContext context)
    {
        context.Reload();
        Check(context, SharedTexts(context).Where(text => !earlier.Contains((text.What, text.Text))));
    }

    /// <summary>The same for the texts of a table whose rows are about to be read. A spread table would move for that.</summary>
    public static void CheckEarly(DdlContext context, TableDef table)
    {
        if (IsMixed(context))
        {
            Check(context, SharedTexts(context).Where(text => text.Relation?.Oid == table.Oid));
        }
    }

    /// <summary>The same for an expression that is stored only after all rows were read.</summary>
    /// <param name="bind">Binds it with the options.</param>
    public static void CheckEarly(DdlContext context, TableDef table, string what, Action<BindOptions> bind)
    {
        if (IsMixed(context) && !context.Catalog.SchemaOf(table).IsTemporary)
        {
            var notes = new BindingNotes();
            bind(new BindOptions { Notes = notes });
            Refuse(context, notes, $"{what} on table {table.Name}");
        }
    }

    private static bool IsMixed(DdlContext context) => !context.MembersKnow(ClusterFeature.LaterFunctions);

    private static void Check(DdlContext context, IEnumerable<StoredText> texts)
    {
        foreach (StoredText text in texts)
        {
            var notes = new BindingNotes();
            text.TryBind(context.BinderOfTexts(new BindOptions { Notes = notes }));
            Refuse(context, notes, text.What);
        }
    }

    /// <summary>Only this instance uses a temporary table or view.</summary>
    private static IEnumerable<StoredText> SharedTexts(DdlContext context) =>
        StoredText.All(context).Where(text => text.Relation is null || !context.Catalog.SchemaOf(text.Relation).IsTemporary);

    private static void Refuse(DdlContext context, BindingNotes notes, string what)
    {
        string[] later =
        [
            .. notes.BuiltInCalls.Where(ReleasedFunctions.Lack).Select(name => $"function {name}"),
            .. notes.Values.Values.Where(value => value.Type.ComesLast).Select(value => $"type {value.Type.DisplayName}"),
            .. notes.BuiltInOperators.Where(ExtensionFunctions.Include).Select(sign => $"operator {sign.Name}"),
        ];
        if (later is [var first, ..])
        {
            MemberVersions.Require(context.Transaction, ClusterFeature.LaterFunctions with { Name = $"{first} in {what}" });
        }
    }
}
