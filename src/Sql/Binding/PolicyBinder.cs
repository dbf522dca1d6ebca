using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>
/// Binds row-level security: which rows a statement sees and which it may write. A policy is bound where its table is named, so it applies
/// to every path to the rows.
/// </summary>
internal static class PolicyBinder
{
    /// <summary>Binds a condition of a policy over the columns of its table.</summary>
    public static BoundExpression BindPolicy(BindingContext context, string text, string tableName, BoundRange range)
    {
        BindingContext stored = context.InStoredText();
        var scope = new Scope(stored) { TableName = tableName };
        scope.Add(range, 0);
        Expr expression = SqlParser.ParseExpression(text);
        return ExpressionBinder.BindCondition(expression, new ExpressionFrame(scope, "policy expressions"), "POLICY");
    }

    /// <summary>Restricts the source to the rows that the policies of all these commands allow.</summary>
    public static BoundTableSource Guard(BindingContext context, BoundTableSource source, params ReadOnlySpan<PolicyCommand> commands)
    {
        if (!ArePoliciesAsked(context, source.Table))
        {
            return source;
        }

        List<BoundExpression> conditions = Conditions.Terms(source.Policy);
        foreach (PolicyCommand command in commands)
        {
            conditions.AddRange(ConditionsOf(context, source.Table, source.Range, command, isNew: false).Select(check => check.Condition));
        }

        source.Policy = Conditions.Join(conditions);
        return source;
    }

    /// <summary>Gives a fragment's table the policy that the coordinator has found, so that the planner puts it before all else.</summary>
    public static BoundTableSource Guard(BindingContext context, BoundTableSource source, Expr guard)
    {
        var scope = new Scope(context);
        scope.Add(source.Range, 0);
        source.Policy = ExpressionBinder.BindCondition(guard, new ExpressionFrame(scope, "policy expressions"), "POLICY");
        return source;
    }

    /// <summary>Returns the checks that a row must pass for a command. SELECT always uses the conditions for existing rows.</summary>
    public static IEnumerable<BoundCheck> GuardsOf(BindingContext context, BoundTableSource source, PolicyCommand command, CheckKind kind)
    {
        bool isNew = kind != CheckKind.TakenRow && command != PolicyCommand.Select;
        return ArePoliciesAsked(context, source.Table)
            ? ConditionsOf(context, source.Table, source.Range, command, isNew).Select(check => check with { Kind = kind })
            : [];
    }

    private static bool ArePoliciesAsked(BindingContext context, TableDef table)
    {
        if (context.Options.Policies is null || !table.RowSecurity.IsEnabled)
        {
            return false;
        }

        context.Uses.HasAskedPolicies = true;
        context.Uses.IsPersonal |= context.ViewOwner is null;
        if (!context.Options.Policies.Count(table, context.ViewOwner ?? context.Options.Policies.Actor))
        {
            return false;
        }

        context.Uses.Guarded = table;
        return true;
    }

    /// <summary>Returns one condition for all permissive policies (false if there are none), and one for each restrictive policy.</summary>
    private static List<BoundCheck> ConditionsOf(
        BindingContext context, TableDef table, BoundRange range, PolicyCommand command, bool isNew)
    {
        if (context.IsInPolicyOf(table))
        {
            throw new DbException(
                SqlStates.InvalidObjectDefinition, $"infinite recursion detected in policy for relation \"{table.Name}\"");
        }

        BindingContext inPolicy = context.InPolicyOf(table);
        var permissive = new List<BoundExpression>();
        var result = new List<BoundCheck>();
        foreach (PolicyDef policy in context.Options.Policies!.Of(table, command, context.ViewOwner ?? context.Options.Policies.Actor))
        {
            string? text = isNew ? policy.Check ?? policy.Using : policy.Using;
            bool hasOwnNames = range.Columns.Zip(table.Columns).All(pair => pair.First.Name == pair.Second.Name);
            BoundExpression condition = text is null
                ? BoundConstant.True
                : BindPolicy(inPolicy, text, policy.TableName, hasOwnNames ? range : Ranges.OwnNames(table, range));
            if (policy.IsPermissive)
            {
                permissive.Add(condition);
            }
            else
            {
                result.Add(new BoundCheck(policy.Name, condition));
            }
        }

        result.Insert(0, new BoundCheck("", permissive.Count switch
        {
            0 => new BoundConstant(Datum.False, SqlType.Bool),
            1 => permissive[0],
            _ when permissive.Contains(BoundConstant.True) => BoundConstant.True,
            _ => new BoundOr([.. permissive]),
        }));
        return result;
    }
}
