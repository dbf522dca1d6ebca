using System.Text;
using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>The labels of enums.</summary>
internal static class EnumDdl
{
    private const int LongestLabel = 63;

    /// <summary>Keys of so many values still take two bytes.</summary>
    private const int MostLabels = 50_000;

    public static TypeRow Make(DdlContext context, TypeRow row, IReadOnlyList<string> texts)
    {
        CheckCount(texts.Count);
        uint first = TypeDdl.NewIds(context, texts.Count);
        var labels = new List<EnumLabel>();
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (string text in texts)
        {
            labels.Add(seen.Add(text)
                ? new EnumLabel(first + (uint)labels.Count, Checked(text), EnumKeys.Between(labels.LastOrDefault()?.Key, null), labels.Count + 1)
                : throw new DbException(SqlStates.UniqueViolation, $"enum label \"{text}\" is given more than once"));
        }

        return row with { Labels = labels };
    }

    public static void Alter(DdlContext context, EnumType type, AlterAction action)
    {
        if (action is AddLabelAction add)
        {
            Add(context, type, add);
            return;
        }

        var rename = (RenameLabelAction)action;
        List<EnumLabel> labels = [.. type.Row.Labels];
        string text = Checked(rename.NewLabel);
        int at = PlaceOf(labels, rename.Label);
        labels[at] = labels.Exists(label => label.Text == text) ? throw Exists(text) : labels[at] with { Text = text };
        TypeTexts.FollowLabel(context, type, type.Row with { Labels = labels });
    }

    private static void Add(DdlContext context, EnumType type, AddLabelAction add)
    {
        List<EnumLabel> labels = [.. type.Row.Labels];
        string text = Checked(add.Label);
        if (labels.Exists(label => label.Text == text))
        {
            context.Notice(SqlStates.DuplicateObject, add.IfNotExists ? $"enum label \"{text}\" already exists, skipping" : throw Exists(text));
            return;
        }

        CheckCount(labels.Count + 1);
        int at = add.Neighbour is null ? labels.Count : PlaceOf(labels, add.Neighbour) + (add.IsBefore ? 0 : 1);
        if (SortOrder(labels, at) is null)
        {
            labels = [.. labels.Select((label, i) => label with { SortOrder = i + 1 })];
        }

        byte[] key = EnumKeys.Between(labels.ElementAtOrDefault(at - 1)?.Key, labels.ElementAtOrDefault(at)?.Key);
        labels.Insert(at, new EnumLabel(TypeDdl.NewIds(context, 1), text, key, SortOrder(labels, at)!.Value));
        TypeDdl.Put(context, type.Row with { Labels = labels });
    }

    /// <summary>The number that pg_enum shows for a new label at a place; null when no float lies between its neighbours.</summary>
    private static float? SortOrder(List<EnumLabel> labels, int at)
    {
        if (at == 0 || at == labels.Count)
        {
            return labels.Count == 0 ? 1 : at == 0 ? labels[0].SortOrder - 1 : labels[^1].SortOrder + 1;
        }

        float middle = (labels[at - 1].SortOrder + labels[at].SortOrder) / 2;
        return middle == labels[at - 1].SortOrder || middle == labels[at].SortOrder ? null : middle;
    }

    private static int PlaceOf(List<EnumLabel> labels, string text) => labels.FindIndex(label => label.Text == text) is >= 0 and var at
        ? at
        : throw new DbException(SqlStates.InvalidParameterValue, $"\"{text}\" is not an existing enum label");

    private static string Checked(string text) => Encoding.UTF8.GetByteCount(text) <= LongestLabel
        ? text
        : throw new DbException(SqlStates.InvalidName, $"invalid enum label \"{text}\"", $"Labels must be {LongestLabel} bytes or less.");

    private static void CheckCount(int count)
    {
        if (count > MostLabels)
        {
            throw new DbException(SqlStates.ProgramLimitExceeded, $"an enum can have at most {MostLabels} labels", hint: "keep the values in a table");
        }
    }

    private static DbException Exists(string text) => new(SqlStates.DuplicateObject, $"enum label \"{text}\" already exists");
}
