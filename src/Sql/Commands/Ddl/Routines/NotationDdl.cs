using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>CREATE, ALTER, COMMENT and DROP of operators and casts. <see cref="FunctionChanges"/> finds what depends on them.</summary>
internal static class NotationDdl
{
    public static void CreateOperator(DdlContext context, CreateOperatorStatement statement)
    {
        SchemaDef schema = context.SchemaForNew(statement.Name, CatalogKind.Operator);
        context.LockCatalog();
        MemberVersions.Require(context.Transaction, CatalogKind.Operator.Feature);
        ObjectName name = statement.Function ?? throw Invalid("operator function must be specified");
        TypeName right = statement.Right
            ?? throw Invalid(statement.Left is null ? "operator argument types must be specified" : "postfix operators are not supported");
        SqlType[] operands = TypesOf(context, statement.Left is null ? [right] : [statement.Left, right]);
        (SupportFunction function, SqlType result) = FunctionOf(context, name, operands);
        var made = new StoredOperator(Signature(statement.Name.Name, schema.Oid, operands, result))
        {
            Function = function,
            Commutator = statement.Commutator,
            Negator = statement.Negator,
            Hashes = statement.Hashes,
            Merges = statement.Merges,
        };
        CheckOperator(context.Catalog, made, operands);
        Store(context, made);
    }

    public static void CreateCast(DdlContext context, CreateCastStatement statement)
    {
        context.LockCatalog();
        SqlType[] types = TypesOf(context, [statement.Source, statement.Target]);
        (SqlType source, SqlType target) = (types[0], types[1]);
        RequireEither(context, AccessCommand.Alter, types);
        MemberVersions.Require(context.Transaction, CatalogKind.Cast.Feature);
        CheckCast(context.Catalog, source, target);
        SupportFunction? function = statement.Function is null ? null : CastFunction(context, statement, source, target);
        uint[] parts = [CatalogListing.OwnerOf(target), CatalogListing.OwnerOf(source), function?.Oid ?? 0];
        SchemaDef schema = CatalogListing.Of(context.Catalog, parts.ToHashSet()).Select(one => one.Schema).FirstOrDefault()
            ?? context.Catalog.GetSchema("public");
        Store(context, new StoredCast(Signature("cast", schema.Oid, [source], target))
        {
            Function = function,
            Context = Enum.Parse<CastContext>(statement.Context, ignoreCase: true),
        });
    }

    public static void Alter(DdlContext context, AlterFunctionStatement statement)
    {
        StoredNotation found = Get(context, statement.Kind, statement.Name, statement.ArgumentTypes!);
        if (statement.Action is OwnerAction owner)
        {
            FunctionChanges.GiveAway(context, found, owner);
            return;
        }

        context.Gate.Require(AccessCommand.Replace, found.AsObject);
        var move = statement.Action as SetSchemaAction ?? throw Refusals.Unsupported("this form of ALTER OPERATOR", null);
        if (context.SchemaToMoveTo(move.Schema, AccessClass.Routine) is var schema && schema.Oid != found.SchemaOid)
        {
            FunctionChanges.Move(context, found, schema, found.Name);
        }
    }

    public static void Comment(DdlContext context, CommentStatement statement)
    {
        ObjectKind kind = Enum.Parse<ObjectKind>(statement.Kind, ignoreCase: true);
        StoredNotation found = Get(context, kind, statement.Name, statement.ArgumentTypes!);
        RequireOwner(context, AccessCommand.Comment, found);
        FunctionDdl.Put(context, found with { Comment = statement.Text });
    }

    public static string Drop(DdlContext context, DropStatement statement)
    {
        foreach (ObjectName name in statement.Names)
        {
            List<TypeName> types = statement.ArgumentTypes[name];
            bool isKnown = types.TrueForAll(type => FunctionChanges.Exists(context.Catalog, type));
            if (statement.IfExists && (!isKnown || Find(context, statement.Kind, name, types) is null))
            {
                string what = Written(statement.Kind, name, [.. types.Select(type => type.Name.ToString())]);
                context.Notice(SqlStates.SuccessfulCompletion, $"{what} does not exist, skipping");
                continue;
            }

            StoredNotation found = Get(context, statement.Kind, name, types);
            RequireOwner(context, AccessCommand.Drop, found);
            FunctionChanges.Drop(context, found, statement.IsCascade);
            context.Reload();
        }

        return "DROP " + statement.Kind.Word().ToUpperInvariant();
    }

    private static StoredNotation? Find(DdlContext context, ObjectKind kind, ObjectName name, IReadOnlyList<TypeName> types)
    {
        context.LockCatalog();
        uint[] oids = [.. TypesOf(context, types).Select(type => type.Oid)];
        return kind == ObjectKind.Cast
            ? context.Catalog.FindCast(oids[0], oids[1])
            : context.Catalog.FindOperators(name.Schema, name.Name).FirstOrDefault(one => one.InputOids.SequenceEqual(oids));
    }

    private static StoredNotation Get(DdlContext context, ObjectKind kind, ObjectName name, IReadOnlyList<TypeName> types) =>
        Find(context, kind, name, types) ?? throw new DbException(
            kind == ObjectKind.Cast ? SqlStates.UndefinedObject : SqlStates.UndefinedFunction,
            $"{Written(kind, name, [.. TypesOf(context, types).Select(type => type.DisplayName)])} does not exist");

    private static string Written(ObjectKind kind, ObjectName name, string[] types) => kind == ObjectKind.Cast
        ? $"cast from type {types[0]} to type {types[1]}"
        : $"operator {(types.Length > 1 ? types[0] + " " : "")}{name} {types[^1]}";

    /// <summary>As in PostgreSQL, the owners of its types control a cast.</summary>
    private static void RequireOwner(DdlContext context, AccessCommand command, StoredNotation notation)
    {
        if (notation is StoredCast cast)
        {
            RequireEither(context, command, [.. new[] { cast.SourceOid, cast.ResultOid }.Select(oid => context.Catalog.FindType(oid)!)]);
        }
        else
        {
            context.Gate.Require(command, notation.AsObject);
        }
    }

    private static void RequireEither(DdlContext context, AccessCommand command, SqlType[] types)
    {
        AccessObject[] objects = [.. types.Select(type => new AccessObject(AccessClass.Type, type.Oid, type.DisplayName, OwnerOf(type)))];
        context.Gate.Require(command, Array.Find(objects, one => context.Gate.May(command, one)) ?? objects[0]);

        static uint OwnerOf(SqlType type) => UserType.Of(type) switch
        {
            null => UserCatalog.Admin,
            CompositeType { Relation: { } relation } => relation.Owner,
            var defined => defined.Row.Owner,
        };
    }

    private static void CheckOperator(CatalogSnapshot catalog, StoredOperator made, SqlType[] operands)
    {
        if (catalog.StoredRoutines.Named(NameKind.Operator, made.SchemaOid, made.Name).Any(one =>
            one.InputOids.SequenceEqual(made.InputOids)))
        {
            throw new DbException(SqlStates.DuplicateFunction, $"operator {made.Name} already exists");
        }

        if ((made.Commutator is not null || made.Hashes || made.Merges) && operands.Length == 1)
        {
            throw Invalid("only binary operators can have commutators, hash or merge");
        }

        if ((made.Negator is not null || made.Hashes || made.Merges) && made.ResultOid != SqlType.Bool.Oid)
        {
            throw Invalid("only boolean operators can have negators, hash or merge");
        }

        // No expression has a domain as its type, so the operator could not be told from that of the base types.
        SqlType[] values = Array.ConvertAll(operands, DomainType.BaseOf);
        if (!values.SequenceEqual(operands) && OperatorTable.Candidates(made.Name, values).Any(one => one.Parameters.SequenceEqual(values)))
        {
            throw Refusals.Unsupported("an operator on domains whose base types have the same operator", "choose another symbol");
        }
    }

    private static void CheckCast(CatalogSnapshot catalog, SqlType source, SqlType target)
    {
        if (Array.Find([source, target], type => type.Category == 'P' || type == SqlType.Unknown) is { } pseudo)
        {
            throw new DbException(SqlStates.WrongObjectType, $"data type {pseudo.DisplayName} is a pseudo-type");
        }

        if (DomainType.BaseOf(source) != source || DomainType.BaseOf(target) != target)
        {
            throw Refusals.Unsupported("a cast from or to a domain", "PostgreSQL ignores such a cast; use the base type");
        }

        if (source == target)
        {
            throw new DbException(SqlStates.InvalidObjectDefinition, "source data type and target data type are the same");
        }

        if (catalog.FindCast(source.Oid, target.Oid) is not null
            || CastTable.Listed.Any(one => (one.Source, one.Target) == (source, target)))
        {
            throw new DbException(
                SqlStates.DuplicateObject, $"cast from type {source.DisplayName} to type {target.DisplayName} already exists");
        }
    }

    /// <summary>The function may also take the target's modifier, and whether the cast is written.</summary>
    private static SupportFunction CastFunction(DdlContext context, CreateCastStatement statement, SqlType source, SqlType target)
    {
        SqlType[] inputs = statement.ArgumentTypes is { } written ? TypesOf(context, written)
            : FunctionChanges.Find(context, ObjectKind.Function, statement.Function!, null) is { } only
                ? [.. only.InputOids.Select(oid => StoredFunction.TypeOf(context.Catalog, oid))]
            : [source];
        (SupportFunction function, SqlType result) = FunctionOf(context, statement.Function!, inputs);
        string? wrong = inputs.Length is < 1 or > 3 ? "cast function must take one to three arguments"
            : !SupportCall.Passes(source, inputs[0]) ? "argument of cast function must match or be binary-coercible from source data type"
            : inputs.Length > 1 && inputs[1] != SqlType.Int4 ? "second argument of cast function must be type integer"
            : inputs.Length > 2 && inputs[2] != SqlType.Bool ? "third argument of cast function must be type boolean"
            : !SupportCall.Passes(result, target) && !(result.IsString && target.IsString)
                ? "return data type of cast function must match or be binary-coercible to target data type"
            : null;
        return wrong is null ? function : throw new DbException(SqlStates.InvalidObjectDefinition, wrong);
    }

    /// <summary>The function that takes exactly these types, with its result; 42883, 42501.</summary>
    private static (SupportFunction Function, SqlType Result) FunctionOf(DdlContext context, ObjectName name, SqlType[] inputs)
    {
        StoredFunction? stored = context.Catalog.FindFunctions(name.Schema, name.Name)
            .FirstOrDefault(one => one.InputOids.SequenceEqual(inputs.Select(type => type.Oid)));
        if (stored is not null)
        {
            context.Gate.Require(AccessCommand.Call, stored.AsObject);
            return stored.Kind == CatalogKind.Function && !stored.ReturnsSet
                ? (new SupportFunction(stored.Oid, null), StoredFunction.TypeOf(context.Catalog, stored.ResultOid))
                : throw Refusals.Unsupported($"an operator or a cast that calls {stored.Kind} {name}", "use a function of single values");
        }

        ResolvedFunction? builtIn = name.Schema is null or "pg_catalog" && !inputs.Any(PolymorphicTypes.IsPolymorphic)
            ? FunctionTable.BuiltIn.TryResolve(name.Name, Array.ConvertAll(inputs, DomainType.BaseOf))
            : null;
        return builtIn is { Kind: FunctionKind.Scalar } ? (new SupportFunction(0, name.Name), builtIn.ResultType)
            : throw (!FunctionTable.BuiltIn.Exists(name.Name) && PostgresNames.HasFunction(name.Name)
                ? Refusals.Unsupported($"function {name}", null)
                : new DbException(
                    SqlStates.UndefinedFunction, $"function {FunctionTable.Signature(name.ToString(), inputs)} does not exist"));
    }

    private static StoredFunction Signature(string name, uint schemaOid, SqlType[] operands, SqlType result) => new()
    {
        Name = name,
        SchemaOid = schemaOid,
        Language = "internal",
        Parameters = [.. operands.Select(type => new StoredParameter("", 'i', type.Oid, null))],
        ResultOid = result.Oid,
    };

    private static void Store(DdlContext context, StoredNotation made)
    {
        FunctionDdl.Put(context, made with { Id = FunctionDdl.NextId(context), Owner = context.User.Id });
        context.Audit(made.Kind, "create", "created", made.Signature(context.Catalog));
    }

    private static SqlType[] TypesOf(DdlContext context, IEnumerable<TypeName> names) =>
        [.. names.Select(name => TypeNames.Declared(name, context.Catalog).Type)];

    private static DbException Invalid(string message) => new(SqlStates.InvalidFunctionDefinition, message);
}
