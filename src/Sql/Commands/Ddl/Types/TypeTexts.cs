using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>Keeps the meaning of defaults, constraints, views and policies when a type changes under them.</summary>
internal static class TypeTexts
{
    /// <summary>Writes an enum with another label, and the literals that have the old one.</summary>
    public static void FollowLabel(DdlContext context, UserType type, TypeRow changed)
    {
        (StoredText Text, TypeUses? Uses)[] texts = [.. StoredText.All(context).Select(text => (text, text.Uses(context)))];
        TypeDdl.Put(context, changed);
        foreach ((StoredText stored, TypeUses? uses) in texts.Where(text => text.Uses is not null))
        {
            IEnumerable<(int Position, string Text)> edits =
                uses!.Literals.Where(literal => type.IsWithin(literal.Type)).SelectMany(literal => Rewritten(context, literal.Type, literal.Value).Select(text => (literal.Position, text)));
            string text = WrittenNames.Exchange(stored.Text, edits, edit => (edit.Position, 1), (edit, _, _) => edit.Text);
            if (text != stored.Text)
            {
                stored.Put(text);
                context.Reload();
            }
        }
    }

    /// <summary>Writes a composite type with other attributes; 2BP01 when a text could not be bound any more.</summary>
    /// <param name="dropsOthers">What such a text belongs to is dropped instead.</param>
    public static void PutIfAllHold(DdlContext context, UserType type, TypeRow changed, bool dropsOthers)
    {
        HashSet<(string, string)> held = [.. StoredText.All(context).Where(text => text.Uses(context) is not null).Select(text => (text.What, text.Text))];
        TypeDdl.Put(context, changed);
        while (StoredText.All(context).FirstOrDefault(text => held.Contains((text.What, text.Text)) && text.Uses(context) is null) is { } broken)
        {
            if (!dropsOthers)
            {
                throw new DbException(
                    SqlStates.DependentObjectsStillExist, $"cannot alter type {type.DisplayName} because other objects depend on it",
                    $"{broken.What} depends on the attributes of type {type.DisplayName}", "Drop it, change the type, and create it again, in one transaction.");
            }

            context.Notice(SqlStates.SuccessfulCompletion, $"drop cascades to {broken.What}");
            broken.Put(null);
            context.Reload();
        }
    }

    /// <summary>The literal that means the same value now, or none when that is the old one. The stored form is what stays.</summary>
    private static IEnumerable<string> Rewritten(DdlContext context, SqlType old, Datum value)
    {
        SqlType type = context.Catalog.FindType(old.Oid)!;
        var stored = new MsgPackWriter();
        ColumnCodec.For(old).Write(value, stored);
        var reader = new MsgPackReader(stored.WrittenSpan);
        string text = TypeCodec.For(type).ToText(ColumnCodec.For(type).Read(ref reader), TypeContext.Default);
        return text == TypeCodec.For(old).ToText(value, TypeContext.Default) ? [] : [QuotingFunctions.Literal(text)];
    }
}
