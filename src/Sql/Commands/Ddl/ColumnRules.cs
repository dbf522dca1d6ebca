using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>What a column's definition may say together.</summary>
internal static class ColumnRules
{
    /// <summary>42601 for clauses that contradict each other.</summary>
    public static void Check(DdlContext context, ColumnDefinition definition, SqlType type)
    {
        IReadOnlyList<ColumnConstraint> all = definition.Constraints;
        bool isIdentity = all.Any(constraint => constraint is IdentityConstraint), isSerial = CreateTable.IsSerial(definition.Type!);
        if (all.Count(constraint => constraint is DefaultConstraint or IdentityConstraint or GeneratedConstraint) > (isSerial ? 0 : 1))
        {
            throw Contradiction("more than one default, identity or generation expression", definition);
        }

        if (all.Any(constraint => constraint is NotNullConstraint { IsNotNull: false })
            && (isIdentity || all.Any(constraint => constraint is NotNullConstraint { IsNotNull: true })))
        {
            throw Contradiction("conflicting NULL/NOT NULL declarations", definition);
        }

        if (isIdentity)
        {
            CheckIdentityType(type);
        }

        if (all.Any(constraint => constraint is GeneratedConstraint))
        {
            MemberVersions.Require(context.Transaction, ClusterFeature.GeneratedColumns);
        }
    }

    public static void CheckIdentityType(SqlType type)
    {
        if (!type.IsInteger)
        {
            throw new DbException(SqlStates.InvalidParameterValue, "identity column type must be smallint, integer, or bigint");
        }
    }

    /// <summary>42804 when the default is of another type, 0A000 when it has a subquery.</summary>
    public static void CheckDefault(DdlContext context, ColumnDef column, Expr value)
    {
        if (Conditions.HasSubquery(context.Binder().BindConstantExpression(value, column.Type, column: column.Name)))
        {
            throw new DbException(SqlStates.FeatureNotSupported, "cannot use subquery in DEFAULT expression", position: value.Position);
        }
    }

    private static DbException Contradiction(string what, ColumnDefinition definition) =>
        new(SqlStates.SyntaxError, $"{what} for column \"{definition.Name}\"", position: definition.Position);
}
