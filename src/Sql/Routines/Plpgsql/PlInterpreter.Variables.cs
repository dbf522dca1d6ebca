using Picodata.Core;

namespace Picodata.Sql.Routines;

// Variables: their types, their first values, and what is assigned to them.
internal sealed partial class PlInterpreter
{
    /// <summary>The type that DECLARE names, unless it is that of another variable; 42704, 42P01, 42703.</summary>
    public static VariableType Resolve(PlType type, CatalogSnapshot catalog)
    {
        Parsing.ObjectName name = type.Name.Name;
        if (type.IsOfRows)
        {
            return new VariableType(catalog.FindUserType(name.Schema, name.Name) is { Kind: DatumKind.Record } row
                ? row
                : throw new DbException(SqlStates.UndefinedTable, $"relation \"{name}\" does not exist"));
        }

        if (type.IsOfColumn)
        {
            return TypeOfColumn(name, catalog);
        }

        (SqlType declared, int modifier) = TypeNames.Declared(type.Name, catalog);
        return declared.Category == 'P' && declared != SqlType.Record
            ? throw new DbException(SqlStates.FeatureNotSupported, $"a variable cannot have pseudo-type {declared.DisplayName}")
            : new VariableType(declared, modifier);
    }

    /// <summary>What <c>table.column%TYPE</c> stands for.</summary>
    public static VariableType TypeOfColumn(Parsing.ObjectName name, CatalogSnapshot catalog)
    {
        Relation relation = name.Parts.Count > 1
            ? catalog.GetRelation(name.Parts.Count > 2 ? name.Parts[^3] : null, name.Parts[^2])
            : throw new DbException(SqlStates.SyntaxError, $"invalid type name \"{name}%TYPE\"");
        return relation.FindColumn(name.Name) is >= 0 and var ordinal && relation.Columns[ordinal] is var column
            ? new VariableType(column.DeclaredType, column.TypeModifier) { Collation = column.Collation }
            : throw new DbException(SqlStates.UndefinedColumn, $"column \"{name.Name}\" of relation \"{relation.Name}\" does not exist");
    }

    /// <summary>Gives a variable its type and its first value. A cursor that is declared with its query is named as its variable.</summary>
    private void Begin(PlVariable variable)
    {
        StackGuard.Check();
        VariableType type = frame.Types[variable.Slot] = TypeOf(variable);
        followsValue[variable.Slot] = type.Type == SqlType.Record;
        frame.Values[variable.Slot] = variable.Cursor is null ? Datum.Null : Datum.Text(variable.Name);
        foreach (PlVariable parameter in variable.Cursor?.Parameters ?? [])
        {
            Begin(parameter);
        }

        if (variable.Default is not null || type.HasDomain)
        {
            (Datum value, SqlType given) = variable.Default is null ? (Datum.Null, type.Type) : frame.Evaluate(variable.Default);
            Assign(variable.Slot, value, given);
        }
    }

    private VariableType TypeOf(PlVariable variable)
    {
        if (variable.Type!.Like is { } like)
        {
            return like.Fields.Aggregate(frame.Types[like.Slot]!, (type, field) => type.Field(type.FindField(body.Variables[like.Slot].Name, field)));
        }

        CatalogState catalog = frame.Catalog;
        ref (CatalogState? Catalog, VariableType Type) known = ref frame.Kept.Declared[variable.Slot];
        known = ReferenceEquals(known.Catalog, catalog) ? known : (catalog, Resolve(variable.Type, catalog.Catalog));
        return known.Type;
    }

    private void Assign(PlAssign assign)
    {
        ExpressionPlan plan = frame.PlanOf(assign.Value);
        if (plan.ValueType is not { IsInteger: true })
        {
            Assign(assign, plan);
            return;
        }

        // Counters and sums need no conversion, and take no memory that is counted.
        (bool isNull, int slot) = (false, assign.Target.Slot);
        long number = frame.ComputeInteger(plan, ref isNull);
        if (!isNull && !followsValue[slot] && RoutineFrame.Holds(frame.Types[slot]!, number) && assign.Target.Fields.Count == 0)
        {
            frame.Values[slot] = Datum.Int(number);
        }
        else
        {
            Assign(assign.Target, isNull ? Datum.Null : Datum.Int(number), plan.ValueType);
        }
    }

    private void Assign(PlAssign assign, ExpressionPlan plan)
    {
        (Datum value, SqlType type) = frame.Evaluate(assign.Value, plan);
        Assign(assign.Target, value, type);
    }

    private void Assign(PlTarget target, Datum value, SqlType type)
    {
        if (target.Fields.Count == 0)
        {
            Assign(target.Slot, value, type);
        }
        else
        {
            frame.Values[target.Slot] = WithField(frame.Values[target.Slot], frame.Types[target.Slot]!, target, 0, (value, type));
            variableMemory.Assigned(target.Slot, frame.Values[target.Slot]);
        }
    }

    private void Assign(int slot, Datum value, SqlType type)
    {
        VariableType own = frame.Types[slot]!;
        if (value.IsNull && body.Variables[slot].IsNotNull)
        {
            throw new DbException(SqlStates.NullValueNotAllowed, $"null value cannot be assigned to variable \"{body.Variables[slot].Name}\" declared NOT NULL");
        }

        variableMemory.Assigned(slot, value);
        if (!followsValue[slot] || (value.IsNull && own.IsRow))
        {
            frame.Values[slot] = frame.Convert(value, type, own);
            return;
        }

        if (own.IsRow && value.Kind != DatumKind.Record)
        {
            throw new DbException(SqlStates.DatatypeMismatch, "cannot assign non-composite value to a record variable");
        }

        bool isSame = value.Kind == DatumKind.Record ? own.Shape is not null && ReferenceEquals(value.Shape, own.Shape) : type == own.Type;
        (frame.Values[slot], frame.Types[slot]) = (value, isSame ? own : VariableType.Of(value, type));
    }

    /// <summary>A copy of a row with one field changed: others may hold the same row. A row that is NULL becomes one of NULLs first.</summary>
    private Datum WithField(Datum row, VariableType type, PlTarget target, int step, (Datum Value, SqlType Type) given)
    {
        StackGuard.Check();
        int place = type.FindField(step == 0 ? body.Variables[target.Slot].Name : target.Fields[step - 1], target.Fields[step]);
        Datum[] fields = row.IsNull ? new Datum[type.Shape!.Types.Count] : [.. row.AsRecord];
        fields[place] = step == target.Fields.Count - 1
            ? frame.Convert(given.Value, given.Type, type.Field(place))
            : WithField(fields[place], type.Field(place), target, step + 1, given);
        return Datum.Record(fields, type.Shape);
    }

    /// <summary>Gives a row to one variable that takes rows, or its columns to several in order.</summary>
    /// <param name="row">Null for none: all become NULL.</param>
    private void Assign(IReadOnlyList<PlTarget> targets, Datum[]? row, VariableType columns)
    {
        IReadOnlyList<SqlType> types = columns.Shape!.Types;
        if (targets is [{ Fields.Count: 0, Slot: var slot }] && frame.Types[slot]!.IsRow)
        {
            frame.Types[slot] = followsValue[slot] ? columns : frame.Types[slot];
            Assign(slot, Datum.Record(row ?? new Datum[types.Count], columns.Shape), SqlType.Record);
            return;
        }

        for (int i = 0; i < targets.Count; i++)
        {
            Assign(targets[i], i < row?.Length ? row[i] : Datum.Null, i < types.Count ? types[i] : SqlType.Text);
        }
    }

    private void SetFound(bool isFound) => frame.Values[FoundSlot] = Datum.Bool(isFound);
}
