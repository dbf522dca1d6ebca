using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>The type of a variable, a parameter or a result.</summary>
/// <param name="Declared">May be a domain.</param>
/// <param name="Modifier">-1 for none.</param>
internal sealed record VariableType(SqlType Declared, int Modifier = -1)
{
    /// <summary>A record that has not been given a row yet.</summary>
    public static readonly VariableType Record = new(SqlType.Record);

    /// <summary>That of its values.</summary>
    public SqlType Type { get; } = DomainType.BaseOf(Declared);

    /// <summary>The fields of a composite type, or those that a record has now; null for others. The names are never null.</summary>
    public RecordShape? Shape { get; private init; } = (DomainType.BaseOf(Declared).Definition as CompositeType)?.Shape;

    /// <summary>That of its domain, or of the column whose type it has. Null for the default.</summary>
    public Collation? Collation { get; init; } = UserType.Of(Declared)?.Row.Collation;

    public bool IsRow => Type.Kind == DatumKind.Record;

    public bool HasDomain { get; } = DomainType.IsIn(Declared);

    public IEnumerable<RangeColumn>? Columns =>
        Shape?.Types.Select((type, i) => new RangeColumn(Shape.Names![i], type) { Collation = Collations.OfField(Shape, i) });

    /// <summary>A record of some fields.</summary>
    public static VariableType Of(IEnumerable<(string Name, SqlType Type)> fields) =>
        Record with { Shape = new RecordShape([.. fields.Select(field => field.Type)], [.. fields.Select(field => field.Name)]) };

    public static VariableType Of(IReadOnlyList<ResultColumn> columns) => Record with
    {
        Shape = new RecordShape([.. columns.Select(column => column.Type)], [.. columns.Select(column => column.Name)])
            .WithCollations([.. columns.Select(column => Collations.Kept(column)?.Name)]),
    };

    /// <summary>The type of a value. A record tells its fields itself.</summary>
    public static VariableType Of(Datum value, SqlType type) => type != SqlType.Record || value.IsNull ? new VariableType(type)
        : value.Shape is { Names: not null } shape ? Record with { Shape = shape }
        : Of(value.AsRecord.Select((_, i) => ($"f{i + 1}", value.Shape?.Types[i] ?? RecordCodec.TypeOf(value, i))));

    /// <summary>The type that a field is assigned with.</summary>
    public VariableType Field(int place) =>
        Type.Definition is CompositeType composite ? new VariableType(composite.Fields[place].DeclaredType, composite.Fields[place].TypeModifier) : new VariableType(Shape!.Types[place]);

    /// <summary>The place of a field; 42703 when there is none, 55000 for a record without a row.</summary>
    public int FindField(string variable, string field)
    {
        IReadOnlyList<string> names = Shape?.Names ?? throw NoFields(variable);
        for (int i = 0; i < names.Count; i++)
        {
            if (names[i] == field)
            {
                return i;
            }
        }

        throw new DbException(SqlStates.UndefinedColumn, $"record \"{variable}\" has no field \"{field}\"");
    }

    public DbException NoFields(string variable) => IsRow
        ? new(SqlStates.ObjectNotInPrerequisiteState, $"record \"{variable}\" is not assigned yet", "The tuple structure of a not-yet-assigned record is indeterminate.")
        : new(SqlStates.SyntaxError, $"\"{variable}\" is not a record: it has type {Type.DisplayName}");

    /// <summary>True when a plan that was made for the one is good for the other.</summary>
    public bool IsLike(VariableType other) => ReferenceEquals(this, other) || (Type == other.Type && Collation == other.Collation
        && (Shape?.Collations ?? []).SequenceEqual(other.Shape?.Collations ?? []) && (ReferenceEquals(Shape, other.Shape)
        || (Shape is not null && other.Shape is not null && Shape.Types.SequenceEqual(other.Shape.Types) && Shape.Names!.SequenceEqual(other.Shape.Names!))));
}

/// <summary>
/// What the binder knows of the variables that one statement may name. The statement takes the values of all variables as its parameters, by their slots.
/// </summary>
/// <param name="Types">By slot, as they were when the statement was first planned; null before a variable's block has begun.</param>
/// <param name="ParameterCount">So many can be said as <c>$n</c>.</param>
internal sealed record VariableBindings(VisibleName? Names, VariableType?[] Types, int ParameterCount, NameConflict Conflict)
{
    /// <summary>The slots that a plan has come to rest on.</summary>
    public List<int> Used { get; } = [];

    /// <summary>The tables of REFERENCING, in the function of a trigger.</summary>
    public IReadOnlyList<VirtualTableDef> Tables { get; init; } = [];

    /// <summary>The text that the statement was parsed from.</summary>
    public string Source { get; init; } = "";

    /// <summary>The statement is a text of the catalog, which means the same along every path.</summary>
    public bool IsKeptText { get; init; }

    /// <summary>The most rows that the routine takes of the query, as of SELECT INTO. Null for all.</summary>
    public long? MostRows { get; set; }

    public SqlType?[] ParameterTypes => [.. Types.Take(ParameterCount).Select(type => type!.Type)];

    /// <summary>True when the plans are good for variables of these types.</summary>
    public bool Fit(VariableType?[] now)
    {
        foreach (int slot in Used)
        {
            if (now[slot] is not { } type || !Types[slot]!.IsLike(type))
            {
                return false;
            }
        }

        return true;
    }
}

/// <summary>The first parameter, of one type, as it is assigned to another: by a cast for assignments, else through its text.</summary>
internal sealed record ConversionExpr(SqlType From, VariableType To) : Parsing.Expr;
