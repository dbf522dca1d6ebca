using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// Row-level security: which rows a statement sees, and which it may write. A policy is bound where its table is named, so it holds on every way to the rows.
public sealed partial class Binder
{
    private readonly List<TableDef> openPolicies = [];

    /// <summary>For whom the statement is bound; null where policies do not count: definitions, and fragments that another instance answers for.</summary>
    internal RowPolicies? Policies { get; init; }

    /// <summary>A table with row-level security was named: what was bound holds as long as users and rights are these.</summary>
    internal bool HasAskedPolicies { get; private set; }

    /// <summary>... and for this user only.</summary>
    internal bool IsPersonal { get; private set; }

    /// <summary>A table whose policies leave something out, or null.</summary>
    internal TableDef? Guarded { get; private set; }

    /// <summary>Binds a condition of a policy over the columns of its table.</summary>
    internal BoundExpression BindPolicy(string text, string tableName, BoundRange range)
    {
        using KeptText kept = InKeptText();
        var scope = new Scope(null) { TableName = tableName };
        scope.Add(range, 0);
        Expr expression = SqlParser.ParseExpression(text);
        return CoerceBool(BindExpression(expression, new ExpressionFrame(scope, "policy expressions")), "POLICY", expression.Position);
    }

    /// <summary>The source with what its policies let commands see: all of them have to.</summary>
    private BoundTableSource Guard(BoundTableSource source, params ReadOnlySpan<PolicyCommand> commands)
    {
        if (!ArePoliciesAsked(source.Table))
        {
            return source;
        }

        var conditions = new List<BoundExpression>();
        Conditions.Split(source.Policy, conditions);
        foreach (PolicyCommand command in commands)
        {
            conditions.AddRange(ConditionsOf(source.Table, source.Range, command, isNew: false).Select(check => check.Condition));
        }

        source.Policy = Conditions.Join(conditions);
        return source;
    }

    /// <summary>What a row has to fulfil for a command. For SELECT it has to be one that is there, not only one that may be written.</summary>
    private IEnumerable<BoundCheck> GuardsOf(BoundTableSource source, PolicyCommand command, CheckKind kind) =>
        ArePoliciesAsked(source.Table) ? ConditionsOf(source.Table, source.Range, command, isNew: kind != CheckKind.TakenRow && command != PolicyCommand.Select).Select(check => check with { Kind = kind }) : [];

    private bool ArePoliciesAsked(TableDef table)
    {
        if (Policies is null || !table.RowSecurity.IsEnabled)
        {
            return false;
        }

        HasAskedPolicies = true;
        IsPersonal |= ViewOwner is null;
        if (!Policies.Count(table, ViewOwner ?? Policies.Actor))
        {
            return false;
        }

        Guarded = table;
        return true;
    }

    /// <summary>One condition of all permissive policies together, without any: false; and one of each restrictive one.</summary>
    private List<BoundCheck> ConditionsOf(TableDef table, BoundRange range, PolicyCommand command, bool isNew)
    {
        if (openPolicies.Contains(table))
        {
            throw new DbException(SqlStates.InvalidObjectDefinition, $"infinite recursion detected in policy for relation \"{table.Name}\"");
        }

        openPolicies.Add(table);
        var permissive = new List<BoundExpression>();
        var result = new List<BoundCheck>();
        foreach (PolicyDef policy in Policies!.Of(table, command, ViewOwner ?? Policies.Actor))
        {
            string? text = isNew ? policy.Check ?? policy.Using : policy.Using;
            BoundExpression condition = text is null ? BoundConstant.True : BindPolicy(text, policy.TableName, range.Columns.Zip(table.Columns).All(pair => pair.First.Name == pair.Second.Name) ? range : OwnNames(table, range));
            if (policy.IsPermissive)
            {
                permissive.Add(condition);
            }
            else
            {
                result.Add(new BoundCheck(policy.Name, condition));
            }
        }

        openPolicies.RemoveAt(openPolicies.Count - 1);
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
