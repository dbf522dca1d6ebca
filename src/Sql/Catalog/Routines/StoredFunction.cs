using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>A parameter of a stored function.</summary>
/// <param name="Name">Empty when it has none.</param>
/// <param name="Mode">As in pg_proc.proargmodes: i, o, b (both), v (variadic) or t (a column of RETURNS TABLE).</param>
/// <param name="Default">The expression as a kept text; null for none.</param>
internal sealed record StoredParameter(string Name, char Mode, uint TypeOid, string? Default)
{
    public bool IsInput => Mode is 'i' or 'b' or 'v';

    public bool IsOutput => Mode is 'o' or 'b' or 't';
}

/// <summary>
/// A function or procedure in SQL or PL/pgSQL: <c>["sql:routine:f&lt;id&gt;", map]</c> in <c>_schema</c>. Types are kept by their oids, which outlast new names.
/// Picodata's own procedures are <see cref="RoutineDef"/>. Compared by identity, so that what is kept for it goes when it is replaced.
/// </summary>
internal record StoredFunction
{
    public const string Plpgsql = "plpgsql", BlockName = "inline_code_block";

    /// <summary>Rights name both kinds by their ids; those of <c>_pico_routine</c> stay below.</summary>
    public const uint FirstId = 1 << 20;

    /// <summary>0 for a DO block.</summary>
    public uint Id { get; init; }

    public uint SchemaOid { get; init; }

    public string Name { get; init; } = "";

    public uint Owner { get; init; }

    public bool IsProcedure { get; init; }

    public string Language { get; init; } = "sql";

    public string Body { get; init; } = "";

    /// <summary>The body is <c>RETURN ...</c> or <c>BEGIN ATOMIC ... END</c>, and no string.</summary>
    public bool HasStandardBody { get; init; }

    public IReadOnlyList<StoredParameter> Parameters { get; init; } = [];

    /// <summary>Record for several outputs.</summary>
    public uint ResultOid { get; init; }

    public bool ReturnsSet { get; init; }

    public Volatility Volatility { get; init; } = Volatility.Volatile;

    public bool IsStrict { get; init; }

    public bool IsSecurityDefiner { get; init; }

    /// <summary>As <see cref="Parallel"/>, <see cref="Cost"/> and <see cref="Rows"/>, a promise that is shown and that no plan relies on.</summary>
    public bool IsLeakproof { get; init; }

    public string Parallel { get; init; } = "unsafe";

    public double Cost { get; init; } = 100;

    public double Rows { get; init; }

    /// <summary>What SET says for the time of a call.</summary>
    public IReadOnlyList<(string Name, string Value)> Settings { get; init; } = [];

    public string? Comment { get; init; }

    public uint Oid => CatalogOids.Routine(Id);

    public virtual CatalogKind Kind => IsProcedure ? CatalogKind.Procedure : CatalogKind.Function;

    /// <summary>The oids of the types and functions that its row holds. It depends on them.</summary>
    public virtual IEnumerable<uint> References => Parameters.Select(parameter => parameter.TypeOid).Append(ResultOid);

    public bool IsTrigger => ResultOid == SqlType.Trigger.Oid;

    public bool HasOutputs => Parameters.Any(parameter => parameter.IsOutput);

    /// <summary>What tells it from others of its name.</summary>
    public IEnumerable<uint> InputOids => Parameters.Where(parameter => parameter.IsInput).Select(parameter => parameter.TypeOid);

    public AccessObject AsObject => new(AccessClass.Routine, Id, Name, Owner);

    public ReadOnlyMemory<byte> Key => RowBuilder.Key(CatalogKey.Function.With(Id));

    public virtual bool Equals(StoredFunction? other) => ReferenceEquals(this, other);

    public override int GetHashCode() => (int)Id;

    public override string ToString() => Name;

    /// <summary>The name with the types of its inputs, as messages and regprocedure write it.</summary>
    public virtual string Signature(CatalogSnapshot catalog) =>
        $"{catalog.Written(SchemaOid, Name, schema => catalog.StoredRoutines.Find(schema, Name, InputOids) is not null)}({string.Join(',', InputOids.Select(oid => TypeOf(catalog, oid).DisplayName))})";

    /// <summary>The type of a parameter or result. It cannot be dropped before the function.</summary>
    public static SqlType TypeOf(CatalogSnapshot catalog, uint oid) =>
        catalog.FindType(oid) ?? throw new DbException(SqlStates.UndefinedObject, $"type with OID {oid} does not exist");

    /// <summary>A copy with each of its <see cref="References"/> replaced.</summary>
    public virtual StoredFunction WithReferences(Func<uint, uint> replace) => this with
    {
        Parameters = [.. Parameters.Select(parameter => parameter with { TypeOid = replace(parameter.TypeOid) })],
        ResultOid = replace(ResultOid),
    };

    public virtual ReadOnlyMemory<byte> ToRow() => BeginRow(moreKeys: 0).Row();

    /// <param name="moreKeys">The caller adds so many keys to the map.</param>
    protected RowBuilder BeginRow(int moreKeys)
    {
        RowBuilder row = new RowBuilder(2).Text(CatalogKey.Function.With(Id)).Map(20 + moreKeys)
            .Text("id").Number(Id).Text("schema").Number(SchemaOid).Text("name").Text(Name).Text("owner").Number(Owner).Text("procedure").Bool(IsProcedure)
            .Text("language").Text(Language).Text("body").Text(Body).Text("standard").Bool(HasStandardBody).Text("result").Number(ResultOid).Text("set").Bool(ReturnsSet)
            .Text("volatility").Text(Volatility.ToString()).Text("strict").Bool(IsStrict).Text("definer").Bool(IsSecurityDefiner).Text("leakproof").Bool(IsLeakproof)
            .Text("parallel").Text(Parallel).Text("cost").Real(Cost).Text("rows").Real(Rows).Text("comment").TextOrNil(Comment).Text("parameters").Array(Parameters.Count);
        foreach (StoredParameter parameter in Parameters)
        {
            row.Array(4).Text(parameter.Name).Text(parameter.Mode.ToString()).Number(parameter.TypeOid).TextOrNil(parameter.Default);
        }

        row.Text("settings").Map(Settings.Count);
        foreach ((string name, string value) in Settings)
        {
            row.Text(name).Text(value);
        }

        return row;
    }

    /// <summary>Reads the map of a row; keys that it does not know are skipped.</summary>
    public static StoredFunction Read(ref MsgPackReader row)
    {
        var function = new StoredFunction();
        for (int left = row.ReadMapHead(); left > 0; left--)
        {
            function = row.ReadString() switch
            {
                "id" => function with { Id = row.ReadUInt32() },
                "schema" => function with { SchemaOid = row.ReadUInt32() },
                "name" => function with { Name = row.ReadString() },
                "owner" => function with { Owner = row.ReadUInt32() },
                "procedure" => function with { IsProcedure = row.ReadBoolean() },
                "language" => function with { Language = row.ReadString() },
                "body" => function with { Body = row.ReadString() },
                "standard" => function with { HasStandardBody = row.ReadBoolean() },
                "result" => function with { ResultOid = row.ReadUInt32() },
                "set" => function with { ReturnsSet = row.ReadBoolean() },
                "volatility" => function with { Volatility = Enum.Parse<Volatility>(row.ReadString()) },
                "strict" => function with { IsStrict = row.ReadBoolean() },
                "definer" => function with { IsSecurityDefiner = row.ReadBoolean() },
                "leakproof" => function with { IsLeakproof = row.ReadBoolean() },
                "parallel" => function with { Parallel = row.ReadString() },
                "cost" => function with { Cost = row.ReadDouble() },
                "rows" => function with { Rows = row.ReadDouble() },
                "comment" => function with { Comment = TableExtras.ReadNullable(ref row) },
                "parameters" => function with { Parameters = ReadParameters(ref row) },
                "settings" => function with { Settings = ReadSettings(ref row) },
                StoredAggregate.RowKey => StoredAggregate.Read(function, ref row),
                StoredOperator.RowKey => StoredOperator.Read(function, ref row),
                StoredCast.RowKey => StoredCast.Read(function, ref row),
                _ => StoredRoutines.Skip(ref row, function),
            };
        }

        return function;
    }

    private static StoredParameter[] ReadParameters(ref MsgPackReader row)
    {
        var parameters = new StoredParameter[row.ReadArrayHead()];
        for (int i = 0; i < parameters.Length; i++)
        {
            row.ReadArrayHead();
            parameters[i] = new StoredParameter(row.ReadString(), row.ReadString()[0], row.ReadUInt32(), TableExtras.ReadNullable(ref row));
        }

        return parameters;
    }

    private static (string, string)[] ReadSettings(ref MsgPackReader row)
    {
        var settings = new (string, string)[row.ReadMapHead()];
        for (int i = 0; i < settings.Length; i++)
        {
            settings[i] = (row.ReadString(), row.ReadString());
        }

        return settings;
    }
}
