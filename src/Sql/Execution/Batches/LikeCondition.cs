using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>LIKE with a constant pattern. One whose only special character is <c>%</c> is searched in the stored bytes.</summary>
/// <param name="mayBeBroken">The pattern may end with the escape character, which is an error for the texts that come so far.</param>
internal sealed class LikeCondition(BatchExpression text, ConstantExpression pattern, bool wanted, bool mayBeBroken)
    : BatchCondition(new BatchTraits(mayBeBroken) + text.Traits)
{
    public override RowMask Test(Batch batch)
    {
        BatchColumn texts = batch.Column(text), patterns = batch.Column(pattern);
        if (patterns.ConstantText is not { } bytes)
        {
            return default;
        }

        RowMask known = batch.All - texts.Nulls, found = default;
        bool isPlain = texts.Form == ColumnForm.Utf8 && !bytes.AsSpan().ContainsAny((byte)'_', (byte)'\\');
        byte[][] pieces = isPlain ? Split(bytes) : [];
        for (int i = 0; i < batch.Count; i++)
        {
            if (known.Has(i))
            {
                found.Add(i, isPlain ? Matches(texts.Text(i), pieces) : LikePattern.Get(patterns[0].AsText).Matches(texts[i].AsText));
            }
        }

        return wanted ? found : known - found;
    }

    private static byte[][] Split(byte[] bytes)
    {
        var pieces = new List<byte[]>();
        foreach (Range piece in bytes.AsSpan().Split((byte)'%'))
        {
            pieces.Add(bytes[piece]);
        }

        return [.. pieces];
    }

    /// <summary>The first piece begins the text, the last one ends it, and the others lie between in their order.</summary>
    private static bool Matches(ReadOnlySpan<byte> text, byte[][] pieces)
    {
        (byte[] first, byte[] last) = (pieces[0], pieces[^1]);
        if (pieces.Length == 1)
        {
            return text.SequenceEqual(first);
        }

        if (text.Length < first.Length + last.Length || (first.Length > 0 && !text.StartsWith(first)) || (last.Length > 0 && !text.EndsWith(last)))
        {
            return false;
        }

        text = text[first.Length..^last.Length];
        for (int i = 1; i < pieces.Length - 1; i++)
        {
            int at = text.IndexOf(pieces[i]);
            if (at < 0)
            {
                return false;
            }

            text = text[(at + pieces[i].Length)..];
        }

        return true;
    }
}
