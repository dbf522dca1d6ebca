using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Commands;

/// <summary>
/// Keeps the built-in functions, operators and types of this release out of the catalog's texts while a member runs an earlier one.
/// That member binds a table's indexes for each query. It binds the defaults and checks for each write when it becomes the primary.
/// </summary>
internal sealed class UpgradeTexts
{
    private readonly HashSet<(string What, string Text)> earlier;

    private UpgradeTexts(DdlContext context) => earlier = [.. StoredText.All(context).Select(text => (text.What, text.Text))];

    /// <summary>Call this before a command runs. Null when all members have this release.</summary>
    public static UpgradeTexts? Before(DdlContext context) => context.MembersKnow(ClusterFeature.LaterFunctions) ? null : new(context);

    /// <summary>0A000 when the command has stored a text that an earlier member could not bind.</summary>
    public void CheckNew(DdlContext context)
    {
        context.Reload();
        foreach (StoredText text in StoredText.All(context).Where(text => !earlier.Contains((text.What, text.Text))))
        {
            if (LaterPartsOf(text, context).FirstOrDefault() is { } part)
            {
                MemberVersions.Require(context.Transaction, ClusterFeature.LaterFunctions with { Name = $"{part} in {text.What}" });
            }
        }
    }

    private static IEnumerable<string> LaterPartsOf(StoredText text, DdlContext context)
    {
        var notes = new BindingNotes();
        text.TryBind(context.BinderOfTexts(new BindOptions { Notes = notes }));
        return notes.BuiltInCalls.Where(name => FunctionTable.BuiltIn.OriginOf(name) != FunctionOrigin.Released)
            .Select(name => $"function {name}").Concat(notes.Values.Values.Select(LaterPartOf).OfType<string>());
    }

    private static string? LaterPartOf(BoundExpression node) => node switch
    {
        { Type: { ComesLast: true } type } => $"type {type.DisplayName}",
        BoundCall { Operator: { } sign, Function.Definition.Origin: not FunctionOrigin.Released } => $"operator {sign}",
        _ => null,
    };
}
