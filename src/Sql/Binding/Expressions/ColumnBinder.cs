using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Resolves the names of columns and ranges in a scope.</summary>
internal static class ColumnBinder
{
    public static BoundExpression Bind(ColumnExpr x, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        string name = x.Parts[^1];
        if (!context.Options.IsFragment && name.StartsWith(ColumnDef.DroppedPrefix, StringComparison.Ordinal))
        {
            throw Error(SqlStates.UndefinedColumn, $"column \"{name}\" does not exist", x.Position);
        }

        if (x.Parts.Count == 1)
        {
            for (Scope? scope = frame.Scope; scope is not null; scope = scope.Parent)
            {
                if (scope.FindColumn(name, x.Position) is { } found)
                {
                    return Positioned(found.Value, x.Position);
                }
            }

            if (FindRange(frame.Scope, name) is { } row)
            {
                return row.IsScalar ? new BoundColumn(row, 0, row.Columns[0].Type) : WholeRow(row);
            }

            return frame.Scope.Ranges is [var only] && SystemColumn(context, only, name) is { } own
                ? own
                : NumberedColumn(frame.Scope.Ranges, x)
                    ?? throw Error(SqlStates.UndefinedColumn, $"column \"{name}\" does not exist", x.Position);
        }

        string alias = x.Parts[^2];
        BoundRange range = FindQualifiedRange(frame.Scope, x.Parts, x.Parts.Count - 1)
            ?? throw Error(SqlStates.UndefinedTable, $"missing FROM-clause entry for table \"{alias}\"", x.Position);
        for (int i = 0; i < range.Columns.Count; i++)
        {
            if (range.Columns[i].Name == name)
            {
                return range.Join is not null && range.Columns.Count(column => column.Name == name) > 1
                    ? throw Error(SqlStates.AmbiguousColumn, $"column reference \"{name}\" is ambiguous", x.Position)
                    : Positioned(range.ValueOf(i), x.Position);
            }
        }

        return SystemColumn(context, range, name) is { } system
            ? NullWhereMissing(range, system)
            : NumberedColumn([range], x) ?? throw Error(SqlStates.UndefinedColumn, $"column {alias}.{name} does not exist", x.Position);
    }

    /// <summary>
    /// Resolves a system column of a table: tableoid, the row's bucket, its version, locker or address. Returns null for other names.
    /// </summary>
    public static BoundExpression? SystemColumn(BindingContext context, BoundRange range, string name) => name switch
    {
        _ when range.Join is not null => null,
        "tableoid" when LeafOid(context, range) is { } leaf => leaf,
        "tableoid" when range.Columns.FirstOrDefault(c => c.TableOid != 0) is { } column =>
            new BoundConstant(Datum.Int(column.TableOid), SqlType.Oid_),
        BucketFunction.Column => BucketFunction.ColumnOf(range, context.Catalog),
        RowVersion.Column => RowVersion.ColumnOf(range, context.Catalog),
        RowLocker.Column => RowLocker.ColumnOf(range),
        RowAddress.Column => RowAddress.ColumnOf(range),
        _ => null,
    };

    public static BoundExpression Positioned(BoundExpression e, int position) =>
        e is BoundColumn column ? column with { Position = position } : e;

    public static BoundRange? FindRange(Scope start, string alias)
    {
        for (Scope? scope = start; scope is not null; scope = scope.Parent)
        {
            if (scope.FindRange(alias) is { } range)
            {
                return range;
            }
        }

        // PostgreSQL hides the tables under a join's alias. Here they stay visible if nothing else has their name.
        for (Scope? scope = start; scope is not null; scope = scope.Parent)
        {
            if (scope.AllRanges.Except(scope.Ranges).Where(range => range.Alias == alias).ToArray() is [var only])
            {
                return only;
            }
        }

        return null;
    }

    /// <summary>
    /// Finds the range that a qualifier names, or returns null. A schema in the qualifier distinguishes tables with the same name.
    /// </summary>
    /// <param name="length">How many of the parts are the qualifier.</param>
    public static BoundRange? FindQualifiedRange(Scope start, IReadOnlyList<string> parts, int length)
    {
        string alias = parts[length - 1];
        for (Scope? scope = start; length > 1 && scope is not null; scope = scope.Parent)
        {
            BoundRange? found = scope.Ranges.Find(
                range => range.Alias == alias && range.SchemaOid == start.Context.Catalog.FindSchema(parts[length - 2])?.Oid);
            if (found is not null)
            {
                return found;
            }
        }

        return FindRange(start, alias);
    }

    public static BoundRow WholeRow(BoundRange range)
    {
        var fields = new List<BoundExpression>();
        var names = new List<string>();
        for (int i = 0; i < range.Columns.Count; i++)
        {
            if (!range.Columns[i].IsHidden)
            {
                fields.Add(range.ValueOf(i));
                names.Add(range.Columns[i].Name);
            }
        }

        return new BoundRow(fields, names) { Missing = range.CanBeMissing ? IsMissing(range) : null };
    }

    /// <summary>
    /// Builds the oid of each row's leaf partition, or returns null for a range of another table. The hidden indexes of a root read it over
    /// the catalog's own definition.
    /// </summary>
    private static BoundCall? LeafOid(BindingContext context, BoundRange range)
    {
        if (range.Table?.Partition is { } named)
        {
            return named.Router.TableOid(named.AsRoot(range));
        }

        return range.Table is null && range.Columns is [var first, ..]
            && context.Catalog.PartitionOf(context.Catalog.FindRelation(first.TableOid)) is { Parent: null } root
            && range.Columns.SequenceEqual(Ranges.ColumnsOfRelation(root.Table))
                ? root.Router.TableOid(range)
                : null;
    }

    /// <summary>
    /// Resolves Picodata's names for unnamed columns of a subquery. <c>"COLUMN_2"</c> is the second column of VALUES, and <c>col_2</c> is
    /// the second expression without an alias. Used only for names that have no other meaning. Returns null if there is no such column.
    /// </summary>
    private static BoundColumn? NumberedColumn(IEnumerable<BoundRange> ranges, ColumnExpr name)
    {
        if (name.Parts[^1].Split('_') is not [("col" or "COLUMN") and var prefix, var digits]
            || !int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            || number == 0)
        {
            return null;
        }

        BoundColumn[] found =
        [
            .. ranges.SelectMany(
                range => Ordinals(range).Select(i => new BoundColumn(range, i, range.Columns[i].Type) { Position = name.Position })),
        ];
        return found.Length > 1
            ? throw Error(SqlStates.AmbiguousColumn, $"column reference \"{name.Parts[^1]}\" is ambiguous", name.Position)
            : found.FirstOrDefault();

        IEnumerable<int> Ordinals(BoundRange range)
        {
            IEnumerable<int> all = Enumerable.Range(0, range.Columns.Count);
            return prefix == "col"
                ? all.Where(i => range.Columns[i].IsUnnamed).Skip(number - 1).Take(1)
                : all.Where(i => range.Columns[i].TableOid == 0 && range.Columns[i].Name == "column" + digits);
        }
    }

    /// <summary>Builds a condition that is true when an outer join found no row of a range.</summary>
    private static BoundExpression IsMissing(BoundRange range) => range switch
    {
        { Join: not null } => BoundConstant.False, // As in PostgreSQL 15, the row of a join consists of its columns.
        { Table: { PrimaryIndex: not null } table } => new BoundIsNull(range.ValueOf(table.RowKey.First()), false),
        { Table: not null } => BoundConstant.True, // A table without a key has no rows.
        _ => new BoundIsNull(
            range.Presence ??= new BoundColumn(new BoundRange(range.Alias, [new RangeColumn("*", SqlType.Bool)]), 0, SqlType.Bool), false),
    };

    private static BoundExpression NullWhereMissing(BoundRange range, BoundExpression value) =>
        range.CanBeMissing ? new BoundCase(null, null, [new BoundWhen(new BoundNot(IsMissing(range)), value)], null, value.Type) : value;
}
