using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>Picodata's procedures, which are one write each: rows of <c>_pico_routine</c>.</summary>
internal static class RoutineDdl
{
    public static void Create(DdlContext context, CreateProcedureStatement statement)
    {
        string name = DdlContext.NewName(statement.Name);
        SchemaDef schema = context.SchemaForNew(statement.Name, CatalogKind.Procedure);
        context.LockCatalog();
        SqlType[] types = [.. statement.Parameters.Select(parameter => Sql.TypeNames.ResolveWide(parameter.Type))];
        RoutineDef? existing = context.Catalog.RoutineIn(schema.Oid, name);
        if (existing is not null && !statement.OrReplace)
        {
            bool isSame = existing.Body == statement.BodyText && existing.Parameters.SequenceEqual(types);
            if (!statement.IfNotExists && !isSame)
            {
                throw new DbException(SqlStates.DuplicateFunction, $"procedure {name} already exists");
            }

            context.Notice(SqlStates.DuplicateFunction, $"procedure {name} already exists, skipping");
            return;
        }

        if (existing is not null)
        {
            context.Gate.Require(AccessCommand.Replace, AccessObject.Of(existing));
        }

        if (statement.Body is not (InsertStatement or UpdateStatement or DeleteStatement))
        {
            throw new DbException(SqlStates.FeatureNotSupported, "the body of a procedure must be one INSERT, UPDATE or DELETE", position: statement.Position);
        }

        new Binder(context.Catalog, Functions.FunctionTable.BuiltIn, context.Evaluation, types).Bind(statement.Body);
        uint id = existing?.Id ?? NextId(context);
        Put(context, new RoutineDef(CatalogOids.Routine(id), id, name, types, statement.BodyText, existing?.Owner ?? context.User.Id) { Schema = schema });
        context.Audit(CatalogKind.Procedure, "create", "created", name);
    }

    public static void GiveAway(DdlContext context, RoutineDef routine, OwnerAction owner) =>
        Put(context, routine with { Owner = context.NewOwner(owner, AccessObject.Of(routine)) });

    /// <summary>RENAME TO and OWNER TO; 0A000 for the rest, which its row has no place for.</summary>
    public static void Alter(DdlContext context, RoutineDef routine, AlterFunctionStatement statement)
    {
        if (statement.Action is OwnerAction owner)
        {
            GiveAway(context, routine, owner);
            return;
        }

        string name = (statement.Action as RenameAction)?.NewName ?? throw new DbException(
            SqlStates.FeatureNotSupported, "this change is not supported for a procedure whose body is one INSERT, UPDATE or DELETE", hint: "use CREATE OR REPLACE PROCEDURE");
        context.Gate.Require(AccessCommand.Rename, AccessObject.Of(routine));
        context.Gate.RequireNameIn(routine.Schema, AccessClass.Routine, isOfPicodata: true);
        if (context.Catalog.RoutineIn(routine.Schema.Oid, name) is not null)
        {
            throw new DbException(SqlStates.DuplicateFunction, $"procedure {name} already exists");
        }

        Put(context, routine with { Name = name });
        context.AuditRename(CatalogKind.Procedure, routine.Name, name);
    }

    public static void Delete(DdlContext context, RoutineDef routine)
    {
        context.Writer.Delete(context.State.SystemSpace(PicoSystemTables.Routine), RowBuilder.Key(routine.Id));
        context.DeleteName(routine.Oid);
        context.DeletePrivileges("routine", routine.Id);
        context.Audit(CatalogKind.Procedure, "drop", "dropped", routine.Name);
    }

    /// <summary>The procedure that a call could not tell from a function of this schema; null when there is none.</summary>
    public static RoutineDef? Like(DdlContext context, SchemaDef schema, StoredFunction function) =>
        context.Catalog.RoutineIn(schema.Oid, function.Name) is { } routine && routine.Parameters.Count == function.InputOids.Count() ? routine : null;

    /// <summary>The procedure of this name, and of these parameters where they are written; else 42883.</summary>
    public static RoutineDef Get(DdlContext context, ObjectName name, IReadOnlyList<TypeName>? types = null) => Find(context, name, types)
        ?? throw new DbException(
            SqlStates.UndefinedFunction, $"procedure {name}{(types is null ? "" : $"({string.Join(", ", types.Select(type => type.Name))})")} does not exist", position: name.Position);

    /// <summary>Types of one kind are alike: int and bigint, or text and varchar, are one type in Picodata.</summary>
    public static RoutineDef? Find(DdlContext context, ObjectName name, IReadOnlyList<TypeName>? types) =>
        context.Catalog.FindRoutine(name.Schema, name.Name) is { } routine
        && (types is null || types.Select(type => Sql.TypeNames.Declared(type, context.Catalog).Type.Kind).SequenceEqual(routine.Parameters.Select(type => type.Kind))) ? routine : null;

    public static void Put(DdlContext context, RoutineDef routine) =>
        context.Writer.Put(context.State.SystemSpace(PicoSystemTables.Routine), RowBuilder.Key(routine.Id), RoutineRow.Write(routine with { Name = context.PutName(routine.Oid, routine.Name, routine.Schema) }));

    public static uint NextId(DdlContext context) =>
        context.NewId(IdRange.Procedures, catalog => catalog.AllRoutines.Select(routine => routine.Id));
}
