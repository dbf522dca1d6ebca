namespace Picodata.Sql;

// Partial and expression indexes are trees over key fields (see KeyFields). Here a query's conditions become terms over those fields;
// the choice of an index goes on as for columns.
public sealed partial class Planner
{
    private Dictionary<(TableIndex Index, BoundRange Range), IndexExpressions>? indexExpressions;

    /// <summary>The field that holds an expression of the query in all rows. Its statistics are the expression's.</summary>
    private Dictionary<BoundExpression, BoundColumn>? keyFieldOf;

    /// <summary>A parameter stands where a constant might let an index serve.</summary>
    internal bool WantsConstants { get; private set; }

    /// <summary>What the conditions say about the columns of a table, and about its key fields.</summary>
    private List<ColumnTerm> IndexTerms(BoundTableSource table, IReadOnlyList<BoundExpression> conditions)
    {
        List<ColumnTerm> terms = ColumnTerms.Of(table.Range, conditions);
        foreach (TableIndex index in table.Table.ComputedIndexes.Where(index => index.IsUsable))
        {
            IndexExpressions own = ExpressionsOf(table, index);
            if (own.Predicate is null || Implication.Holds(conditions, own.Predicate))
            {
                AddKeyTerms(table, index, conditions, terms);
            }
            else
            {
                NoteParameters(own.Predicate is BoundAnd and ? and.Operands : [own.Predicate], conditions);
            }

            NoteParameters(own.Keys, conditions);
        }

        // See HasForeignOrder.
        if (terms.Exists(HasLocale) && spreadTables?.IsSpread(table.Table) == true)
        {
            terms.RemoveAll(HasLocale);
        }

        return terms;

        static bool HasLocale(ColumnTerm term) => term.Locale is not null || term.Further?.Any(next => next.Locale is not null) == true;
    }

    private IndexExpressions ExpressionsOf(BoundTableSource table, TableIndex index)
    {
        if (!(indexExpressions ??= []).TryGetValue((index, table.Range), out IndexExpressions? own))
        {
            indexExpressions[(index, table.Range)] = own = index.Expressions!.Value.Over(table.Range).Map(NormalForm.OfKey);
        }

        return own;
    }

    internal void NoteParameters(IEnumerable<BoundExpression> parts, IEnumerable<BoundExpression> written)
    {
        foreach (BoundExpression part in parts.Where(part => ExpressionRewriter.Any(part, node => node is BoundConstant { Value.Kind: not Core.DatumKind.Bool })))
        {
            WantsConstants |= written.Any(e => ExpressionRewriter.Any(e, node => node is BoundParameter)
                && ExpressionRewriter.Any(e, node => node is BoundColumn && ExpressionRewriter.Any(part, node.Equals)));
        }
    }

    private void AddKeyTerms(BoundTableSource table, TableIndex index, IReadOnlyList<BoundExpression> conditions, List<ColumnTerm> terms)
    {
        if (index.IsPartial)
        {
            terms.AddRange(ColumnTerms.Of(table.Range, [table.Range.ValueOf(index.Parts[0].Ordinal)]));
        }

        foreach (BoundExpression condition in conditions)
        {
            BoundExpression overFields = KeyField(table, index, condition) ?? condition switch
            {
                BoundComparison c => c with { Left = Field(c.Left), Right = Field(c.Right) },
                BoundInList list => list with { Operand = Field(list.Operand) },
                BoundQuantified any => any with { Left = Field(any.Left) },
                _ => condition,
            };
            terms.AddRange(ColumnTerms.Of(table.Range, [overFields]).Where(term => table.Table.Columns[term.Ordinal].IsKeyField)
                .Select(term => ReferenceEquals(term.Source, overFields) ? term with { Source = condition } : term));
        }

        BoundExpression Field(BoundExpression operand) => InKeyField(table, index, operand);
    }

    /// <summary>The field of the index that holds the expression, in the rows of its predicate; null when there is none.</summary>
    private BoundColumn? KeyField(BoundTableSource table, TableIndex index, BoundExpression expression)
    {
        BoundExpression normal = NormalForm.Of(expression);
        IReadOnlyList<BoundExpression> keys = ExpressionsOf(table, index).Keys;
        for (int i = 0; i < keys.Count; i++)
        {
            if (index.Keys[i].Text is not null && keys[i].Equals(normal)
                && table.Table.Columns[index.PartOf(i).Ordinal].Type.Kind == normal.Type.Kind)
            {
                var field = (BoundColumn)table.Range.ValueOf(index.PartOf(i).Ordinal);
                if (!index.IsPartial)
                {
                    (keyFieldOf ??= [])[expression] = field;
                }

                return field;
            }
        }

        return null;
    }

    /// <summary>The wished order by the fields of an index. A partial one gives no order unless a term fixes its first part.</summary>
    private OrderWish OverKeyFields(BoundTableSource table, TableIndex index, OrderWish wish)
    {
        if (index.Expressions is null)
        {
            return wish;
        }

        NoteParameters(ExpressionsOf(table, index).Keys, wish.Keys.Select(key => key.Expression));
        return wish with { Keys = [.. wish.Keys.Select(key => key with { Expression = InKeyField(table, index, key.Expression) })] };
    }

    private BoundExpression InKeyField(BoundTableSource table, TableIndex index, BoundExpression expression) =>
        Collations.MapInside(expression, value => KeyField(table, index, value) ?? value);
}
