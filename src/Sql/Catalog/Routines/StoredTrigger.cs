using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>A trigger: <c>["sql:routine:t&lt;id&gt;", map]</c> in <c>_schema</c>. Columns are kept by their names, and follow when those change.</summary>
internal sealed record StoredTrigger
{
    /// <summary>Their oids lie behind those of functions.</summary>
    public const uint FirstId = 1 << 23;

    public uint Id { get; init; }

    public string Name { get; init; } = "";

    /// <summary>Of its table or view.</summary>
    public uint RelationOid { get; init; }

    public uint FunctionId { get; init; }

    public TriggerKind Kind { get; init; }

    /// <summary>Of UPDATE OF.</summary>
    public IReadOnlyList<string> Columns { get; init; } = [];

    /// <summary>The condition of WHEN as a kept text; null for none.</summary>
    public string? When { get; init; }

    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>As pg_trigger.tgenabled: O fires unless session_replication_role is replica, R only then, A always, D never.</summary>
    public char Firing { get; init; } = 'O';

    /// <summary>A partition's copy of a trigger above it, of which only <see cref="Firing"/> counts. It never fires itself.</summary>
    public bool IsInherited { get; init; }

    /// <summary>The names of REFERENCING; null for none.</summary>
    public string? OldRows { get; init; }

    /// <inheritdoc cref="OldRows"/>
    public string? NewRows { get; init; }

    /// <summary>Null unless it was made by CREATE CONSTRAINT TRIGGER.</summary>
    public Deferral? Deferral { get; init; }

    public string? Comment { get; init; }

    /// <summary>Set when the catalog is loaded.</summary>
    public StoredFunction Function { get; init; } = null!;

    public uint Oid => CatalogOids.Routine(Id);

    public ReadOnlyMemory<byte> Key => RowBuilder.Key(CatalogKey.Trigger.With(Id));

    /// <summary>Its events, in the order in which definitions list them.</summary>
    public IEnumerable<TriggerKind> Events => new[] { TriggerKind.Insert, TriggerKind.Delete, TriggerKind.Update, TriggerKind.Truncate }.Where(one => Kind.HasFlag(one));

    public string Timing => Kind.HasFlag(TriggerKind.Before) ? "BEFORE" : Kind.HasFlag(TriggerKind.Instead) ? "INSTEAD OF" : "AFTER";

    public string Level => Kind.HasFlag(TriggerKind.Row) ? "ROW" : "STATEMENT";

    public bool Equals(StoredTrigger? other) => ReferenceEquals(this, other);

    public override int GetHashCode() => (int)Id;

    public ReadOnlyMemory<byte> ToRow()
    {
        RowBuilder row = new RowBuilder(2).Text(CatalogKey.Trigger.With(Id)).Map(IsInherited ? 14 : 13)
            .Text("id").Number(Id).Text("name").Text(Name).Text("relation").Number(RelationOid).Text("function").Number(FunctionId).Text("kind").Number((int)Kind)
            .Text("when").TextOrNil(When).Text("firing").Text(Firing.ToString()).Text("old").TextOrNil(OldRows).Text("new").TextOrNil(NewRows)
            .Text("deferral").TextOrNil(Deferral?.ToString()).Text("comment").TextOrNil(Comment);
        row = IsInherited ? row.Text("inherited").Number(1) : row;
        row = Columns.Aggregate(row.Text("columns").Array(Columns.Count), (list, column) => list.Text(column));
        return Arguments.Aggregate(row.Text("arguments").Array(Arguments.Count), (list, argument) => list.Text(argument)).Row();
    }

    /// <summary>Reads the map of a row; keys that it does not know are skipped.</summary>
    public static StoredTrigger Read(ref MsgPackReader row)
    {
        var trigger = new StoredTrigger();
        for (int left = row.ReadMapHead(); left > 0; left--)
        {
            trigger = row.ReadString() switch
            {
                "id" => trigger with { Id = row.ReadUInt32() },
                "name" => trigger with { Name = row.ReadString() },
                "relation" => trigger with { RelationOid = row.ReadUInt32() },
                "function" => trigger with { FunctionId = row.ReadUInt32() },
                "kind" => trigger with { Kind = (TriggerKind)row.ReadUInt32() },
                "when" => trigger with { When = TableExtras.ReadNullable(ref row) },
                "firing" => trigger with { Firing = row.ReadString()[0] },
                "inherited" => trigger with { IsInherited = row.ReadUInt32() != 0 },
                "old" => trigger with { OldRows = TableExtras.ReadNullable(ref row) },
                "new" => trigger with { NewRows = TableExtras.ReadNullable(ref row) },
                "deferral" => trigger with { Deferral = TableExtras.ReadNullable(ref row) is { } word ? Enum.Parse<Deferral>(word) : null },
                "comment" => trigger with { Comment = TableExtras.ReadNullable(ref row) },
                "columns" => trigger with { Columns = row.ReadTexts() },
                "arguments" => trigger with { Arguments = row.ReadTexts() },
                _ => StoredRoutines.Skip(ref row, trigger),
            };
        }

        return trigger;
    }

    public static string EventName(TriggerKind kind) => kind switch
    {
        TriggerKind.Insert => "INSERT",
        TriggerKind.Update => "UPDATE",
        TriggerKind.Delete => "DELETE",
        _ => "TRUNCATE",
    };
}
