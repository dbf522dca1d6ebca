using Picodata.Core;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds ON CONFLICT and finds the unique index that it refers to.</summary>
internal static class ConflictBinder
{
    public static BoundConflict Bind(Parsing.ConflictClause clause, ObjectName name, WrittenRelation written, Scope outer)
    {
        TableDef table = written.Source.Table;
        var scope = new Scope(outer);
        scope.Add(written.Range, clause.Position);
        BoundExpression? predicate = ExpressionBinder.BindWhere(clause.TargetWhere, scope);
        TableIndex? arbiter = clause.Constraint is { } constraint ? NamedArbiter(constraint, written, clause.Position)
            : clause.Target.Count == 0 ? null : FindArbiter(clause, written, scope, predicate);
        if (arbiter is not null)
        {
            scope.Context.Uses.Arbiters.Add((table, arbiter));
        }

        if (arbiter?.IsDeferrable ?? (clause.Action == Parsing.ConflictAction.Nothing && table.Indexes.Any(i => i.IsDeferrable)))
        {
            throw Error(
                SqlStates.ObjectNotInPrerequisiteState,
                "ON CONFLICT does not support deferrable unique constraints/exclusion constraints as arbiters", clause.Position);
        }

        if (arbiter is { IsExclusion: true } && clause.Action != Parsing.ConflictAction.Nothing)
        {
            throw Error(
                SqlStates.WrongObjectType,
                $"ON CONFLICT DO {clause.Action.ToString().ToUpperInvariant()} not supported with exclusion constraints", clause.Position);
        }

        if (clause.Action != Parsing.ConflictAction.Update)
        {
            // DO REPLACE without a target replaces the row with the same primary key. A conflict with any other row is an error.
            arbiter ??= clause.Action == Parsing.ConflictAction.Replace ? table.PrimaryIndex : null;
            return new BoundConflict
            {
                Action = clause.Action switch
                {
                    Parsing.ConflictAction.Nothing => ConflictAction.Nothing,
                    Parsing.ConflictAction.Replace => ConflictAction.Replace,
                    _ => ConflictAction.Fail,
                },
                Arbiter = arbiter,
            };
        }

        if (arbiter is null)
        {
            throw Error(
                SqlStates.SyntaxError, "ON CONFLICT DO UPDATE requires inference specification or constraint name", clause.Position,
                "For example, ON CONFLICT (column_name).");
        }

        written.Reads(arbiter.Parts.Select(part => part.Ordinal));
        WrittenRelation excluded = written.Views.Count > 0
            ? WriteTargetBinder.Bind(
                outer.Context, new NamedSource(name) { Alias = "excluded" }, new WriteIntent("insert into", Reads: true))
            : new WrittenRelation(Binder.TableSource(table, "excluded"), written.Range);
        // A bare name refers to the existing row, as in Picodata. The new row is named excluded.
        scope.Ranges.Add(written.Views.Count > 0 ? excluded.Range : excluded.Source.Range);
        BoundExpression? where = ExpressionBinder.BindWhere(clause.Where, scope);
        written.Range.IsUpserted = true;
        return new BoundConflict
        {
            Action = ConflictAction.Update,
            Arbiter = arbiter,
            Assignments = AssignmentBinder.BindSet(written, clause.Set, scope),
            Where = where,
            Excluded = excluded.Source.Range,
        };
    }

    private static TableIndex NamedArbiter(string constraint, WrittenRelation written, int position)
    {
        TableDef table = written.Source.Table;
        return Arbiters(table, written.Source.Range)
            .FirstOrDefault(one => one.Index.Name == constraint || (one.Index.IsPrimary && table.PrimaryKeyName == constraint)).Index
            ?? table.Indexes.FirstOrDefault(index => index.IsExclusion && index.Name == constraint)
            ?? throw Error(SqlStates.UndefinedObject, $"constraint \"{constraint}\" for table \"{table.Name}\" does not exist", position);
    }

    /// <summary>
    /// Returns checks that keep ON CONFLICT DO UPDATE from reading or changing a row that a view hides. It finds its row by a key of the
    /// table.
    /// </summary>
    public static IEnumerable<BoundCheck> ConflictViewChecks(InsertStatement statement, WrittenRelation written) => written.Filters
        .Where(_ => statement.OnConflict?.Action == Parsing.ConflictAction.Update)
        .Select(filter => new BoundCheck(filter.View.Name, filter.Condition) { Kind = CheckKind.TakenThroughView });

    /// <summary>
    /// Finds the unique index that has exactly the target's keys, and whose predicate follows from the target's WHERE; 42P10 if there is
    /// none.
    /// </summary>
    private static TableIndex FindArbiter(Parsing.ConflictClause clause, WrittenRelation written, Scope scope, BoundExpression? where)
    {
        (TableDef table, BoundRange range) = (written.Source.Table, written.Source.Range);
        var frame = new ExpressionFrame(scope, "index expressions");
        BoundExpression[] wanted =
            [.. clause.Target.Select(item => NormalForm.Of(Key(item is CollateExpr collate ? collate.Operand : item)))];

        // A full index comes first: it detects every conflict that a partial index with the same keys detects.
        foreach ((IndexExpressions keys, TableIndex index) in Arbiters(table, range).OrderBy(one => one.Keys.Predicate is not null))
        {
            IndexExpressions own = keys.Map(key => NormalForm.Of(KeyImages.Original(key)));
            if (own.Keys.All(wanted.Contains) && wanted.All(own.Keys.Contains)
                && (own.Predicate is null || (where is not null && Implication.Holds([where], own.Predicate))))
            {
                return index;
            }
        }

        throw Error(
            SqlStates.InvalidColumnReference, "there is no unique or exclusion constraint matching the ON CONFLICT specification",
            clause.Position);

        // A bare name is a column, even if a block has a variable with that name.
        BoundExpression Key(Expr item) =>
            item is not ColumnExpr { Parts: [.., var name] } ? Coercion.ResolveUnknown(scope.Context, ExpressionBinder.Bind(item, frame))
            : table.FindColumn(WriteTargetBinder.TableColumn(written, new Identifier(name, item.Position)).Name) is >= 0 and var ordinal
                ? range.ValueOf(ordinal)
            : throw Error(SqlStates.UndefinedColumn, $"column \"{name}\" does not exist", item.Position);
    }

    /// <summary>Lists the unique indexes that ON CONFLICT can refer to, each with its keys over the range.</summary>
    private static IEnumerable<(IndexExpressions Keys, TableIndex Index)> Arbiters(TableDef table, BoundRange range) =>
        from index in table.Indexes
        where IndexShapes.IsUnique(index) && !index.Options.IsInvalid
            && (!table.IsRouted || (!ClientView.IsHidden(table, index) && IndexShapes.CoversLeaves(table.Partition!, index)))
        select (index.Expressions?.Value.Over(range) ?? new([.. index.Parts.Select(part => range.ValueOf(part.Ordinal))], null), index);
}
