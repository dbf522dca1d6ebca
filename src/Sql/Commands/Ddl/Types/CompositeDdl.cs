using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>The attributes of composite types.</summary>
internal static class CompositeDdl
{
    private const int MostAttributes = 1600;

    /// <summary>Codecs and checks walk a type with all that is within it, so that is bounded.</summary>
    private const int MostDepth = 32, MostParts = 10_000;

    public static TypeRow Make(DdlContext context, TypeRow row, IReadOnlyList<ColumnDefinition> attributes)
    {
        row = attributes.Aggregate(row with { Kind = TypeKind.Composite }, (before, attribute) => WithNew(context, before, attribute, null));
        CheckSize(row.Attributes.Select(attribute => context.Catalog.FindStoredType(attribute.Type)!));
        return row;
    }

    public static void Alter(DdlContext context, CompositeType type, AlterAction action)
    {
        TypeDdl.LockTables(context, type);
        TypeRow row = type.Row;
        switch (action)
        {
            case AddColumnAction add:
                row = WithNew(context, row, add.Column, type);
                break;
            case DropColumnAction { IfExists: true } drop when row.Attributes.All(attribute => attribute.Name != drop.Column):
                context.Notice(SqlStates.SuccessfulCompletion, $"column \"{drop.Column}\" of relation \"{type.Name}\" does not exist, skipping");
                return;
            case DropColumnAction drop:
                row = Without(type, drop.Column);
                break;
            case RenameColumnAction rename:
                row = WithAttribute(type, rename.Column, attribute => attribute with { Name = FreeName(type.Row, rename.NewName) });
                break;
            default:
                row = WithType(context, type, (AlterTypeAction)action);
                break;
        }

        TypeTexts.PutIfAllHold(context, type, row, dropsOthers: action is DropColumnAction { IsCascade: true });
        foreach (UserType outer in context.Catalog.Types.All)
        {
            CheckSize(outer.Parts);
        }
    }

    /// <summary>The type with one attribute changed; 42703.</summary>
    public static TypeRow WithAttribute(UserType type, string name, Func<TypeAttribute, TypeAttribute> change) => type.Row.Attributes.Any(attribute => attribute.Name == name)
        ? type.Row with { Attributes = [.. type.Row.Attributes.Select(attribute => attribute.Name == name ? change(attribute) : attribute)] }
        : throw new DbException(SqlStates.UndefinedColumn, $"column \"{name}\" of relation \"{type.Name}\" does not exist");

    /// <summary>The type without an attribute. Stored values keep their field, out of sight.</summary>
    public static TypeRow Without(UserType type, string name) => WithAttribute(type, name, _ => new TypeAttribute(null, DroppedType.Instance.Type.StoredName, -1));

    /// <summary>The type of an attribute or under a domain.</summary>
    /// <param name="within">The type that gets it, when that exists already; 42P16 when it would contain itself.</param>
    public static (SqlType Type, int Modifier) PartType(DdlContext context, TypeName written, UserType? within)
    {
        (SqlType type, int modifier) = TypeDdl.ForDefinition(context, written);
        if (CreateTable.IsSerial(written) && !type.IsUserDefined)
        {
            throw new DbException(SqlStates.UndefinedObject, $"type \"{written.Name}\" does not exist", position: written.Position);
        }

        CheckSize([type]);
        return within?.IsWithin(type) == true
            ? throw new DbException(SqlStates.InvalidTableDefinition, $"composite type {within.DisplayName} cannot be made a member of itself")
            : (type, modifier);
    }

    private static void CheckSize(IEnumerable<SqlType> parts)
    {
        for (int depth = 0, count = 0; parts.Take(MostParts + 1).ToArray() is { Length: > 0 } level; depth++)
        {
            if (depth == MostDepth || (count += level.Length) > MostParts)
            {
                throw new DbException(SqlStates.ProgramLimitExceeded, $"a type can nest at most {MostDepth} levels with {MostParts} attributes in all");
            }

            parts = level.SelectMany(part => UserType.Of(part)?.Parts ?? []);
        }
    }

    private static TypeRow WithNew(DdlContext context, TypeRow row, ColumnDefinition attribute, UserType? within) => row.Attributes.Count < MostAttributes
        ? row with { Attributes = [.. row.Attributes, AttributeOf(context, FreeName(row, attribute.Name), attribute.Type!, within)] }
        : throw new DbException(SqlStates.TooManyColumns, $"a composite type can have at most {MostAttributes} attributes");

    private static TypeAttribute AttributeOf(DdlContext context, string name, TypeName written, UserType? within)
    {
        (SqlType type, int modifier) = PartType(context, written, within);
        return (type.Element ?? type).Category is 'P' or 'X'
            ? throw new DbException(SqlStates.InvalidTableDefinition, $"column \"{name}\" has pseudo-type {type.DisplayName}", position: written.Position)
            : new TypeAttribute(name, type.StoredName, modifier);
    }

    private static TypeRow WithType(DdlContext context, CompositeType type, AlterTypeAction change)
    {
        TypeRow row = WithAttribute(type, change.Column, old => AttributeOf(context, change.Column, change.Type, type) with { Comment = old.Comment });
        return TypeDependents.Columns(context.Catalog, type) is [var (table, column), ..]
            ? throw new DbException(SqlStates.FeatureNotSupported, $"cannot alter type \"{type.Name}\" because column \"{table.Name}.{column.Name}\" uses it")
            : row;
    }

    private static string FreeName(TypeRow row, string name) => row.Attributes.Any(attribute => attribute.Name == name)
        ? throw new DbException(SqlStates.DuplicateColumn, $"column \"{name}\" of relation \"{row.Name}\" already exists")
        : name;
}
