using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;

namespace Picodata.Sql;

// Expressions and predicates of indexes, and the index that ON CONFLICT means.
public sealed partial class Binder
{
    /// <summary>Binds a key or a predicate; 42P17 or 0A000 for one that depends on more than the row's columns.</summary>
    internal BoundExpression BindIndexExpression(Expr expression, BoundRange range, bool isPredicate)
    {
        string place = isPredicate ? "index predicate" : "index expression";
        var scope = new Scope(null);
        scope.Add(range, 0);
        BoundExpression bound = BindExpression(expression, new ExpressionFrame(scope, place + "s"));
        bound = isPredicate ? CoerceBool(bound, "WHERE", expression.Position) : ResolveUnknown(bound);
        ExpressionRewriter.Visit(bound, node => node switch
        {
            BoundSubquery => throw Error(SqlStates.FeatureNotSupported, $"cannot use subquery in {place}", expression.Position),
            BoundParameter parameter => throw Error(SqlStates.UndefinedParameter, $"there is no parameter ${parameter.Index + 1}", expression.Position),
            BoundRow { Names: not null } => throw Error(SqlStates.FeatureNotSupported, $"a whole row in an {place} is not supported", expression.Position),
            BoundColumn used when range.Columns[used.Column].IsHidden =>
                throw Error(SqlStates.FeatureNotSupported, "index creation on system columns is not supported", used.Position),

            // the table stays usable when ALTER FUNCTION has taken IMMUTABLE away since
            BoundCall { Function.Definition.Stored: not null } when catalog.Path.IsOfTexts => true,
            BoundCall { Function.IsImmutable: false } or BoundCast { Cast.Volatility: not Volatility.Immutable } =>
                throw Error(SqlStates.InvalidObjectDefinition, $"functions in {place} must be marked IMMUTABLE", 0),
            _ => true,
        });
        return bound;
    }

    /// <summary>What PostgreSQL calls an index's column that holds the expression.</summary>
    internal static string IndexColumnName(Expr expression) => Named(expression) ?? "expr";

    /// <summary>The values of a table's key fields. They come behind its generated columns, which they may read.</summary>
    private BoundCheck[] BindKeyFields(TableDef table, BoundRange range)
    {
        BoundCheck[] fields =
        [
            .. from index in table.ComputedIndexes
               from field in index.Expressions!.Value.Over(range).Fields(table, index.Parts)
               select new BoundCheck(table.Columns[field.Ordinal].Name, field.Value) { Kind = CheckKind.Generated },
        ];
        foreach (BoundCheck field in fields)
        {
            // another binder has bound the calls, and this statement makes them
            ExpressionRewriter.Visit(field.Condition, node =>
            {
                if (node is BoundCall { Function.Definition.Stored: { } stored })
                {
                    Called.Add(stored.Function);
                }

                return true;
            });
        }

        return fields;
    }

    /// <summary>True when an index of one of the statement's tables may call the function. It would not match a call that was inlined.</summary>
    private bool MayBeIndexed(StoredFunction function) => accesses.Exists(access => access.Relation is TableDef table
        && table.ComputedIndexes.Any(index => index.Definition.Texts.Any(text => text.Contains(function.Name.Split('"')[0], StringComparison.OrdinalIgnoreCase))));

    /// <summary>The unique index with just the keys of the target, whose predicate follows from the target's WHERE; 42P10.</summary>
    private TableIndex FindArbiter(Parsing.ConflictClause clause, WrittenRelation written, Scope scope, BoundExpression? where)
    {
        (TableDef table, BoundRange range) = (written.Source.Table, written.Source.Range);
        var frame = new ExpressionFrame(scope, "index expressions");
        BoundExpression[] wanted = [.. clause.Target.Select(item => NormalForm.Of(Key(item is CollateExpr collate ? collate.Operand : item)))];

        // an index of all rows sees every conflict that a partial one with its keys sees
        foreach ((IndexExpressions keys, _, TableIndex index) in Arbiters(table, range).OrderBy(one => one.Keys.Predicate is not null))
        {
            IndexExpressions own = keys.Map(NormalForm.Of);
            if (own.Keys.All(wanted.Contains) && wanted.All(own.Keys.Contains) && (own.Predicate is null || (where is not null && Implication.Holds([where], own.Predicate))))
            {
                return index;
            }
        }

        throw Error(SqlStates.InvalidColumnReference, "there is no unique or exclusion constraint matching the ON CONFLICT specification", clause.Position);

        // a name alone is a column, also where a block has a variable that is called so
        BoundExpression Key(Expr item) => item is not ColumnExpr { Parts: [.., var name] } ? ResolveUnknown(BindExpression(item, frame))
            : table.FindColumn(TableColumn(written, new Identifier(name, item.Position)).Name) is >= 0 and var ordinal ? range.ValueOf(ordinal)
            : throw Error(SqlStates.UndefinedColumn, $"column \"{name}\" does not exist", item.Position);
    }
}
