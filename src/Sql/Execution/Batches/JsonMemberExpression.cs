using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>
/// <c>column -> key -> ... ->> key</c> for a stored jsonb column and constant keys. The results point into the stored text.
/// A batch with a value that would have to be converted is computed row by row.
/// </summary>
internal sealed class JsonMemberExpression(FieldExpression document, BatchExpression[] keys, BatchExpression byRows)
    : BatchExpression(DatumKind.Text, byRows.Traits)
{
    public override BatchColumn Evaluate(Batch batch)
    {
        BatchColumn texts = batch.NewColumn(Kind, ColumnForm.Utf8);
        bool isDone = RowFields.TryStrings(document.Addresses(batch), texts.Bits, texts.Sizes, texts.Nulls.Words);
        for (int i = 0; i < keys.Length && isDone; i++)
        {
            isDone = batch.Column(keys[i]).ConstantText is { } key && TryMembers(batch, texts, key);
        }

        return isDone && TryUnquote(texts, batch.Count) ? texts : batch.Column(byRows);
    }

    /// <summary>Replaces each JSON text with that of its member.</summary>
    private static bool TryMembers(Batch batch, BatchColumn texts, byte[] key)
    {
        for (int row = 0; row < batch.Count; row++)
        {
            if (texts.Nulls.Has(row))
            {
                continue;
            }

            batch.Worker.Run.Context.Evaluation.ThrowIfCancelled();
            if (!JsonScanner.TryFindMember(texts.Text(row), key, out (int Start, int Length) member))
            {
                return false;
            }

            texts.Nulls.Add(row, member.Length == 0);
            (texts.Bits[row], texts.Sizes[row]) = (texts.Bits[row] + member.Start, member.Length);
        }

        return true;
    }

    private static bool TryUnquote(BatchColumn texts, int count)
    {
        for (int row = 0; row < count; row++)
        {
            if (texts.Nulls.Has(row))
            {
                continue;
            }

            ReadOnlySpan<byte> value = texts.Text(row);
            if (!JsonScanner.IsOwnText(value))
            {
                return false;
            }

            int quotes = value[0] == '"' ? 1 : 0;
            texts.Nulls.Add(row, value[0] == 'n');
            (texts.Bits[row], texts.Sizes[row]) = (texts.Bits[row] + quotes, value.Length - (2 * quotes));
        }

        return true;
    }
}
