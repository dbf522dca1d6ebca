using System.Text;
using Picodata.Core;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Functions;

/// <summary>The terms of a text are its <see cref="Trigrams"/>.</summary>
internal sealed class TrigramTerms : SearchClass
{
    public override void AddTerms(in Datum value, ITermSink terms)
    {
        foreach (ulong trigram in Trigrams.Of(value.AsText))
        {
            terms.AddHash(trigram);
        }
    }

    public override bool Serves(string sign, SqlType operand) =>
        sign is "~~" or "~~*" or "=" or "%" or "%>" or "%>>" && (operand == SqlType.Text || operand == SqlType.Varchar);

    public override TermQuery? QueryOf(string sign, in Datum operand, TypeContext settings)
    {
        List<ulong> wanted = sign is "~~" or "~~*" ? OfPattern(operand.AsText) : Trigrams.Of(operand.AsText);
        TermQuery[] parts = [.. wanted.Distinct().Select(HashTerms.Query)];
        if (sign[0] != '%')
        {
            return TermQuery.All(parts);
        }

        // No similarity exceeds the share of the operand's trigrams that the text has. The margin covers its rounding to a real.
        double threshold = settings.TrigramThresholds.Of(sign);
        return threshold == 0 ? null : TermQuery.AtLeast(Math.Max(1, (int)Math.Ceiling(threshold * parts.Length * 0.999999)), parts);
    }

    /// <summary>
    /// The trigrams that every text matching a LIKE pattern has. A word beside a wildcard may go on, so it gets no padding.
    /// </summary>
    private static List<ulong> OfPattern(string pattern)
    {
        var reader = new TrigramReader();
        bool isEscaped = false;
        foreach (Rune rune in pattern.EnumerateRunes())
        {
            if (!isEscaped && rune.Value is '%' or '_')
            {
                reader.AddUnknown();
            }
            else if (!(isEscaped = !isEscaped && rune.Value == '\\'))
            {
                reader.Add(rune);
            }
        }

        return reader.End();
    }
}
