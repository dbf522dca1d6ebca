using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary><c>pico_key_primary(table, value, ...)</c> names the primary that holds a distribution key (docs/sql/routing.md).</summary>
internal static class KeyPrimaryFunction
{
    private static readonly string[] RowPrivileges = ["SELECT", "INSERT", "UPDATE", "DELETE"];

    public static void Register() => Add(new FunctionDef
    {
        Name = "pico_key_primary",
        Parameters = [SqlType.RegClass],
        Variadic = SqlType.Any,
        Result = SqlType.Text,
        Volatility = Volatility.Stable,
        Factory = (types, _) => (arguments, context) => TextOrNull(PrimaryOf(arguments, types, context)),
    });

    private static string? PrimaryOf(ReadOnlySpan<Datum> arguments, IReadOnlyList<SqlType> types, EvaluationContext context)
    {
        TableDef table = TableOf(arguments.Oid(0), context.System());
        IClusterFacts cluster = context.Feature<IClusterFacts>();
        if (table.Spread is not { Replicaset: null })
        {
            return cluster.PrimaryOf(table.Spread?.Replicaset ?? cluster.Home);
        }

        ColumnDef[] columns = [.. table.Distribution.Columns.Select(ordinal => table.Columns[ordinal])];
        if (arguments.Length - 1 != columns.Length)
        {
            throw new DbException(
                SqlStates.InvalidParameterValue,
                $"wrong number of key values for table \"{table.Name}\": expected {columns.Length}, got {arguments.Length - 1}",
                hint: $"give one value for each column of the distribution key: {string.Join(", ", columns.Select(part => part.Name))}");
        }

        var key = new Datum[columns.Length];
        for (int i = 0; i < key.Length; i++)
        {
            key[i] = AsStored(arguments[i + 1], types[i + 1], columns[i], context);
        }

        return cluster.PrimaryOf(table.Tier, BucketHash.OfKey(table, key));
    }

    private static TableDef TableOf(uint oid, ISystemAccess session)
    {
        Relation? relation = session.Catalog.FindRelation(oid);
        if (relation is not TableDef table)
        {
            throw new DbException(
                SqlStates.WrongObjectType, $"{(relation is null ? $"OID {oid}" : $"\"{relation.Name}\"")} is not a table",
                hint: "name the table that stores the rows");
        }

        return Array.Exists(RowPrivileges, privilege => session.HasPrivilege(session.User, oid, privilege, []))
            ? (TableDef)session.Catalog.Reached(table)
            : throw AccessGate.Denied(session.User, AccessCommand.Select, AccessObject.Of(table));
    }

    /// <summary>Converts a value as INSERT would. Untyped literals and parameters arrive as text, so text is parsed.</summary>
    private static Datum AsStored(in Datum value, SqlType type, ColumnDef column, EvaluationContext context)
    {
        Cast cast = CastTable.Get(type, NarrowIntegers.Wide(column.Type), type.IsString ? CastContext.Explicit : CastContext.Assignment);
        return CastTable.ApplyModifier(column.Type, column.TypeModifier, cast.Convert(value, context), isExplicit: false);
    }
}
