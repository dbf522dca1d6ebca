using Picodata.Core;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Functions;

/// <summary>
/// The terms of an array are the hashes of its elements. An empty array has a term of its own, because every array contains it.
/// </summary>
internal sealed class ArrayTerms : SearchClass
{
    /// <summary>Stands for the operator of <c>operand = ANY (value)</c>.</summary>
    public const string HasElement = "ANY";

    private const ulong Empty = 0;

    public override void AddTerms(in Datum value, ITermSink terms)
    {
        foreach (Datum element in value.AsArray.Elements)
        {
            terms.AddHash(DatumComparer.Hash(element));
        }

        if (value.AsArray.Elements.Length == 0)
        {
            terms.AddHash(Empty);
        }
    }

    public override bool Serves(string sign, SqlType operand) =>
        sign == HasElement || (sign is "@>" or "<@" or "&&" or "=" && operand.IsArray);

    public override TermQuery? QueryOf(string sign, in Datum operand, TypeContext settings)
    {
        if (sign == HasElement)
        {
            return HashTerms.Query(DatumComparer.Hash(operand));
        }

        TermQuery[] elements =
            [.. operand.AsArray.Elements.Select(element => DatumComparer.Hash(element)).Distinct().Select(HashTerms.Query)];
        return sign switch
        {
            "&&" => TermQuery.Any(elements),
            "<@" => TermQuery.Any([.. elements, HashTerms.Query(Empty)]),
            "=" when elements.Length == 0 => HashTerms.Query(Empty),
            _ => TermQuery.All(elements),
        };
    }
}
