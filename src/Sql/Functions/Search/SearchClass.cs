using Picodata.Core;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Functions;

/// <summary>
/// How a search index treats the values of one type: which terms a value has, and which terms the operators ask for.
/// A query must select every value for which its operator is true. It may select more, because each candidate is checked.
/// </summary>
internal abstract class SearchClass
{
    private static readonly SearchClass Documents = new DocumentTerms(), Jsonb = new JsonbTerms(), Arrays = new ArrayTerms(),
        Ranges = new RangeTerms(), Trigrams = new TrigramTerms();

    /// <summary>Returns null when no operator searches values of this type.</summary>
    /// <param name="operatorClass">As the index names it; null for the default.</param>
    public static SearchClass? Of(SqlType type, string? operatorClass) =>
        type == SqlType.TsVector ? Documents
        : type == SqlType.Jsonb ? Jsonb
        : type.IsArray && OperatorTable.IsOrdered(type) ? Arrays
        : RangeFamily.Of(type) is not null ? Ranges
        : type.IsString && operatorClass is "gin_trgm_ops" or "gist_trgm_ops" && type.Kind == DatumKind.Text ? Trigrams
        : null;

    /// <summary>The operator that gives the same result with its operands exchanged; null when there is none.</summary>
    public static string? Commutator(string sign) => sign switch
    {
        "@@" or "@@@" or "%" or "-|-" or "=" or "&&" => sign,
        "@>" or "<@" => OperatorTable.Commutator(sign),
        "<<" => ">>",
        ">>" => "<<",
        "<%" => "%>",
        "<<%" => "%>>",
        _ => null,
    };

    /// <param name="value">Not NULL.</param>
    public abstract void AddTerms(in Datum value, ITermSink terms);

    /// <summary>True when the index can narrow <c>value sign operand</c> for an operand of this type.</summary>
    public abstract bool Serves(string sign, SqlType operand);

    /// <summary>Returns the query for <c>value sign operand</c>; null when any value may pass.</summary>
    /// <param name="operand">Not NULL.</param>
    public abstract TermQuery? QueryOf(string sign, in Datum operand, TypeContext settings);
}
