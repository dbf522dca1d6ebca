using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds UNION, INTERSECT and EXCEPT.</summary>
internal static class SetOperationBinder
{
    public static BoundSetOperation Bind(Parsing.SetBody body, Scope scope)
    {
        BindingContext context = scope.Context;
        context.Statement.Enter(body.Position);
        BoundQuery left = BindSide(body.Left, scope), right = BindSide(body.Right, scope);
        context.Statement.Leave();
        return Make(context, body, left, right);
    }

    public static BoundQuery BindSide(QueryBody body, Scope scope) => body switch
    {
        SelectBody select => SelectBinder.Bind(select, new Query(null, body, [], null, null, []), scope, false, []),
        NestedBody nested => QueryBinder.Bind(scope.Context, nested.Query, scope, false),
        _ => new BoundQuery { Body = QueryBinder.BindBody(body, scope, false) },
    };

    public static BoundSetOperation Make(BindingContext context, Parsing.SetBody body, BoundQuery left, BoundQuery right)
    {
        string name = body.Operator.ToString().ToUpperInvariant();
        IReadOnlyList<ResultColumn> l = left.ResultColumns, r = right.ResultColumns;
        if (l.Count != r.Count)
        {
            throw Error(SqlStates.SyntaxError, $"each {name} query must have the same number of columns", body.Right.Position);
        }

        var types = new SqlType[l.Count];
        var targets = new BoundTarget[types.Length];
        for (int i = 0; i < types.Length; i++)
        {
            types[i] = l[i].Type == r[i].Type && l[i].Type != SqlType.Unknown
                ? l[i].Type
                : CommonOfTypes(l[i].Type, r[i].Type, name, body.Right.Position);
            if (!body.IsAll)
            {
                OrderByBinder.RequireOrdered(types[i], body.Right.Position, "equality");
            }

            int modifier = l[i].TypeModifier == r[i].TypeModifier ? l[i].TypeModifier : -1;
            targets[i] = new BoundTarget(BoundConstant.NullOf(types[i]), new ResultColumn(l[i].Name, types[i], modifier)
            {
                IsUnnamed = l[i].IsUnnamed,
                Collation = Collations.Merge(l[i].Collation, r[i].Collation),
            });
        }

        var operation = new BoundSetOperation
        {
            Operator = (SetOperator)(int)body.Operator,
            IsAll = body.IsAll,
            Left = QueryOutputs.Coerce(context, left, types, body.Left.Position),
            Right = QueryOutputs.Coerce(context, right, types, body.Right.Position),
            Targets = targets,
        };
        context.Notes?.SetOperations[body] = operation;
        return operation;
    }

    private static SqlType CommonOfTypes(SqlType left, SqlType right, string construct, int position) =>
        AtPosition(() => CastTable.CommonType([left, right], construct), position);
}
