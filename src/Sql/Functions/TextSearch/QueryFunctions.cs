using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>Functions and operators over tsquery.</summary>
internal static class QueryFunctions
{
    private static readonly SqlType Query = SqlType.TsQuery;

    public static void Add(FunctionBuilder builder)
    {
        builder.Unary("numnode", Query, SqlType.Int4, a => Datum.Int(Root(a)?.Count ?? 0));
        builder.Unary("querytree", Query, SqlType.Text, a => Datum.Text(Root(a) is not { } root ? "" : Positive(root) is { } rest ? new TsQuery(rest).ToString() : "T"));
        builder.Binary("tsquery_phrase", Query, Query, Query, (a, b) => Join(QueryOperator.Phrase, a, b));
        builder.Scalar("tsquery_phrase", [Query, Query, SqlType.Int8], Query, (a, _) => Join(QueryOperator.Phrase, a[0], a[1], a[2].AsInt));
    }

    public static void AddOperators(FunctionBuilder builder)
    {
        builder.Binary("&&", Query, Query, Query, (a, b) => Join(QueryOperator.And, a, b));
        builder.Binary("||", Query, Query, Query, (a, b) => Join(QueryOperator.Or, a, b));
        builder.Binary("<->", Query, Query, Query, (a, b) => Join(QueryOperator.Phrase, a, b));
        builder.Binary("@>", Query, Query, SqlType.Bool, (a, b) => Datum.Bool(Words(a).IsSupersetOf(Words(b))));
        builder.Binary("<@", Query, Query, SqlType.Bool, (a, b) => Datum.Bool(Words(a).IsSubsetOf(Words(b))));
    }

    public static void AddPrefix(FunctionBuilder builder) => builder.Unary("!!", Query, Query, a => Datum.Custom(new TsQuery(QueryOperation.Not(Root(a)))));

    private static QueryNode? Root(Datum query) => query.As<TsQuery>().Root;

    private static HashSet<string> Words(Datum query) => [.. query.As<TsQuery>().Terms.Select(term => term.Text)];

    private static Datum Join(QueryOperator kind, Datum left, Datum right, long distance = 1) =>
        Datum.Custom(new TsQuery(QueryOperation.Join(kind, Root(left), Root(right), QueryOperation.CheckDistance(distance))));

    /// <summary>What a document must contain to match; null when it need contain nothing.</summary>
    private static QueryNode? Positive(QueryNode node)
    {
        StackGuard.Check();
        if (node is not QueryOperation { Left: not null } operation)
        {
            return node as QueryTerm;
        }

        QueryNode? left = Positive(operation.Left), right = Positive(operation.Right);
        return operation.Kind == QueryOperator.Or && (left is null || right is null) ? null : QueryOperation.Join(operation.Kind, left, right, operation.Distance);
    }
}
