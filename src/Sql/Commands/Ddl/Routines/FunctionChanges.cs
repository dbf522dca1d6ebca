using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>ALTER, COMMENT and DROP of stored functions of all kinds. What names a procedure of Picodata goes to <see cref="RoutineDdl"/>.</summary>
internal static class FunctionChanges
{
    public static string Alter(DdlContext context, AlterFunctionStatement statement)
    {
        context.LockCatalog();
        string tag = "ALTER " + statement.Kind.ToString().ToUpperInvariant();
        if (Find(context, statement.Kind, statement.Name, statement.ArgumentTypes) is not { } function)
        {
            RoutineDdl.Alter(context, OfPicodata(context, statement.Kind, statement.Name, statement.ArgumentTypes), statement);
            return tag;
        }

        switch (statement.Action)
        {
            case RenameAction rename:
                context.Gate.Require(AccessCommand.Rename, function.AsObject);
                SchemaDef own = context.Catalog.FindSchema(function.SchemaOid)!;
                context.Gate.RequireNameIn(own, AccessClass.Routine);
                Move(context, function, own, DdlContext.NewName(new ObjectName([rename.NewName])));
                context.AuditRename(function.Kind, function.Name, rename.NewName);
                break;
            case SetSchemaAction move:
                context.Gate.Require(AccessCommand.Replace, function.AsObject);
                if (context.SchemaToMoveTo(move.Schema, AccessClass.Routine) is var schema && schema.Oid != function.SchemaOid)
                {
                    Move(context, function, schema, function.Name);
                }

                break;
            case OwnerAction owner:
                GiveAway(context, function, owner);
                break;
            default:
                context.Gate.Require(AccessCommand.Replace, function.AsObject);
                FunctionDdl.Put(context, FunctionDdl.WithOptions(context, function, statement.Options));
                context.Audit(function.Kind, "change", "changed", function.Name);
                break;
        }

        return tag;
    }

    public static void GiveAway(DdlContext context, StoredFunction function, OwnerAction owner)
    {
        FunctionDdl.Put(context, function with { Owner = context.NewOwner(owner, function.AsObject) });
        context.Audit(function.Kind, "change", "gave away", function.Name);
    }

    public static void Comment(DdlContext context, CommentStatement statement)
    {
        context.LockCatalog();
        ObjectKind kind = Enum.Parse<ObjectKind>(statement.Kind, ignoreCase: true);
        StoredFunction? function = Find(context, kind, statement.Name, statement.ArgumentTypes);
        context.Gate.Require(AccessCommand.Comment, function?.AsObject ?? AccessObject.Of(OfPicodata(context, kind, statement.Name, statement.ArgumentTypes)));
        if (function is null)
        {
            context.Notice(SqlStates.SuccessfulCompletion, $"the comment is ignored: comments on a {statement.Kind} are not supported");
            return;
        }

        FunctionDdl.Put(context, function with { Comment = statement.Text });
    }

    public static string Drop(DdlContext context, DropStatement statement)
    {
        context.LockCatalog();
        foreach (ObjectName name in statement.Names)
        {
            List<TypeName>? types = statement.ArgumentTypes.GetValueOrDefault(name);
            bool isMissing = statement.IfExists && types?.Exists(type => !Exists(context.Catalog, type)) == true;
            if (!isMissing && Find(context, statement.Kind, name, types) is { } function)
            {
                if (function is StoredAggregate && statement.Kind == ObjectKind.Function)
                {
                    throw new DbException(
                        SqlStates.WrongObjectType, $"\"{name}\" is an aggregate function", hint: "use DROP AGGREGATE");
                }

                context.Gate.Require(AccessCommand.Drop, function.AsObject);
                Drop(context, function, statement.IsCascade);
            }
            else if (!isMissing && (!statement.IfExists || RoutineDdl.Find(context, name, types) is not null))
            {
                RoutineDef procedure = OfPicodata(context, statement.Kind, name, types);
                context.Gate.Require(AccessCommand.Drop, AccessObject.Of(procedure));
                RoutineDdl.Delete(context, procedure);
            }
            else
            {
                context.Notice(SqlStates.SuccessfulCompletion, $"{statement.Kind.Word()} {name}({string.Join(',', types?.Select(type => type.Name) ?? [])}) does not exist, skipping");
            }

            context.Reload();
        }

        return "DROP " + statement.Kind.ToString().ToUpperInvariant();
    }

    /// <summary>Drops a function; 2BP01 while something calls it, unless that is to go too. Bodies are not looked into.</summary>
    public static void Drop(DdlContext context, StoredFunction function, bool isCascade)
    {
        StackGuard.Check();
        string what = $"{function.Kind} {function.Signature(context.Catalog)}";

        // each is looked for anew: others may have gone with the one before
        while (Dependents(context, function).FirstOrDefault() is { Drop: not null } first)
        {
            if (!isCascade)
            {
                throw DropDdl.Depends(what, string.Join('\n', Dependents(context, function).Select(one => $"{one.What} depends on {what}").Distinct()));
            }

            context.Notice(SqlStates.SuccessfulCompletion, $"drop cascades to {first.What}");
            first.Drop();
            context.Reload();
        }

        context.Writer.Delete(SystemSpaces.Schema, function.Key);
        context.DeletePrivileges("routine", function.Id);
        context.Audit(function.Kind, "drop", "dropped", function.Name);
    }

    /// <summary>The functions that use a type or its array type, each with the way to drop it.</summary>
    public static IEnumerable<(string What, Action Drop)> OfType(DdlContext context, SqlType type) => Referring(context, type.Oid, type.ArrayOid);

    /// <summary>The functions whose rows hold one of these oids, each with the way to drop it.</summary>
    private static IEnumerable<(string What, Action Drop)> Referring(DdlContext context, params uint[] oids) =>
        from function in context.Catalog.StoredFunctions.Concat(context.Catalog.StoredNotations)
        where function.References.Any(oids.Contains)
        select ($"{function.Kind} {function.Signature(context.Catalog)}", (Action)(() => Drop(context, function, isCascade: true)));

    /// <summary>What GRANT and REVOKE name; 42883, 42725, 42809.</summary>
    public static AccessObject ToGrant(DdlContext context, ObjectKind kind, ObjectName name, IReadOnlyList<TypeName>? types) =>
        Find(context, kind, name, types)?.AsObject ?? AccessObject.Of(OfPicodata(context, kind == ObjectKind.Function && RoutineDdl.Find(context, name, types) is not null ? ObjectKind.Routine : kind, name, types));

    /// <summary>What ON ALL ... IN SCHEMA means. Picodata's procedures are among those of every kind.</summary>
    public static IEnumerable<AccessObject> AllToGrant(CatalogSnapshot catalog, ObjectKind kind, uint schemaOid) =>
        catalog.StoredFunctions.Where(function => function.SchemaOid == schemaOid && IsOf(kind, function)).Select(function => function.AsObject)
            .Concat(catalog.Routines.Where(routine => routine.Schema.Oid == schemaOid).Select(AccessObject.Of));

    /// <summary>Null when there is none; 42725 when the name alone does not tell which, 42809 for one of the other kind.</summary>
    /// <param name="types">Of the inputs; null when no list is written.</param>
    public static StoredFunction? Find(DdlContext context, ObjectKind kind, ObjectName name, IReadOnlyList<TypeName>? types)
    {
        uint[]? oids = types?.Select(type => TypeNames.Declared(type, context.Catalog).Type.Oid).ToArray();
        StoredFunction[] found = [.. context.Catalog.FindFunctions(name.Schema, name.Name).Where(function => oids is null ? IsOf(kind, function) : function.InputOids.SequenceEqual(oids))];
        if (found is [] && oids is not null && kind != ObjectKind.Function)
        {
            found = [.. context.Catalog.FindFunctions(name.Schema, name.Name).Where(one => one.IsProcedure && one.Parameters.Select(parameter => parameter.TypeOid).SequenceEqual(oids))];
        }

        return found switch
        {
            [] => null,
            [var only] => IsOf(kind, only) ? only : throw new DbException(SqlStates.WrongObjectType, $"{only.Signature(context.Catalog)} is not {WordWithArticle(kind)}"),
            _ => throw new DbException(SqlStates.AmbiguousFunction, $"{kind.Word()} name \"{name}\" is not unique", hint: $"Specify the argument list to select the {kind.Word()} unambiguously."),
        };
    }

    private static bool IsOf(ObjectKind kind, StoredFunction function) => kind == ObjectKind.Aggregate ? function is StoredAggregate
        : kind == ObjectKind.Routine || function.IsProcedure == (kind == ObjectKind.Procedure);

    private static string WordWithArticle(ObjectKind kind) => (kind == ObjectKind.Aggregate ? "an " : "a ") + kind.Word();

    public static bool Exists(CatalogSnapshot catalog, TypeName type) =>
        TypeNames.IsKnown(type.Name.Name) || catalog.FindUserType(type.Name.Schema, type.Name.Name) is not null;

    private static RoutineDef OfPicodata(DdlContext context, ObjectKind kind, ObjectName name, IReadOnlyList<TypeName>? types)
    {
        RoutineDef? procedure = RoutineDdl.Find(context, name, types);
        if (kind is not (ObjectKind.Function or ObjectKind.Aggregate))
        {
            return procedure ?? RoutineDdl.Get(context, name, types);
        }

        string written = $"{name}({string.Join(", ", types?.Select(type => TypeNames.Declared(type, context.Catalog).Type.DisplayName) ?? [])})";
        throw procedure is not null ? new DbException(SqlStates.WrongObjectType, $"{written} is not {WordWithArticle(kind)}")
            : new DbException(SqlStates.UndefinedFunction, types is null ? $"could not find a function named \"{name}\"" : $"{kind.Word()} {written} does not exist");
    }

    private static IEnumerable<(string What, Action Drop)> Dependents(DdlContext context, StoredFunction function)
    {
        foreach (StoredTrigger trigger in context.Catalog.StoredRoutines.Triggers.Where(trigger => trigger.FunctionId == function.Id))
        {
            yield return (TriggerDdl.Describe(context.Catalog, trigger), () => TriggerDdl.Delete(context, trigger));
        }

        foreach ((string What, Action Drop) other in Referring(context, function.Oid))
        {
            yield return other;
        }

        foreach (StoredText text in Callers(context, function))
        {
            yield return (text.What, () => text.Put(null));
        }
    }

    private static IEnumerable<StoredText> Callers(DdlContext context, StoredFunction function) =>
        StoredText.All(context).Where(text => MayCall(text.Text, function) && Calls(context, text, function));

    /// <summary>Operators and casts are also used without being written, as by IN or an assignment.</summary>
    private static bool MayCall(string text, StoredFunction function) =>
        function is StoredNotation || text.Contains(function.Name.Split('"')[0], StringComparison.OrdinalIgnoreCase);

    private static bool Calls(DdlContext context, StoredText text, StoredFunction function)
    {
        Binder binder = context.BinderOfTexts();
        text.TryBind(binder);
        return binder.Uses.Called.Concat(binder.Uses.Notations).Any(called => called.Id == function.Id);
    }

    /// <summary>Kept texts follow by the name, which must therefore be this function's alone.</summary>
    public static void Move(DdlContext context, StoredFunction function, SchemaDef schema, string name)
    {
        NameKind kind = function is StoredOperator ? NameKind.Operator : NameKind.Function;
        if (context.Catalog.StoredRoutines.Named(kind, schema.Oid, name).Any(other => other.InputOids.SequenceEqual(function.InputOids))
            || RoutineDdl.Like(context, schema, function with { Name = name }) is not null)
        {
            throw new DbException(SqlStates.DuplicateFunction, $"{function.Kind} {(function with { Name = name, SchemaOid = schema.Oid }).Signature(context.Catalog)} already exists in schema \"{schema.Name}\"");
        }

        if (context.Catalog.StoredRoutines.Named(kind, function.SchemaOid, function.Name).Count() == 1)
        {
            context.FollowName(kind, function.SchemaOid, function.Name, schema, name);
        }
        else if (Callers(context, function).FirstOrDefault() is { } caller)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"cannot rename or move one of several functions named \"{function.Name}\" while {caller.What} calls it",
                hint: "drop the caller, and create it again after the change, in the same transaction");
        }

        FunctionDdl.Put(context, context.Catalog.StoredRoutines.Find(function.Oid)! with { SchemaOid = schema.Oid, Name = name });
    }
}
