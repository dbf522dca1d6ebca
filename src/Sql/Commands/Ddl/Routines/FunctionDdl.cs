using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>CREATE FUNCTION, CREATE AGGREGATE, and CREATE PROCEDURE other than Picodata's.</summary>
internal static class FunctionDdl
{
    private const int MostParameters = 100;

    public static string Create(DdlContext context, CreateFunctionStatement statement)
    {
        CatalogKind kind = statement.Aggregate is not null ? CatalogKind.Aggregate
            : statement.IsProcedure ? CatalogKind.Procedure : CatalogKind.Function;
        string tag = "CREATE " + kind.Word;
        SchemaDef schema = context.SchemaForNew(statement.Name, kind);
        context.LockCatalog();
        MemberVersions.Require(context.Transaction, kind.Feature);
        StoredFunction made = kind == CatalogKind.Aggregate ? DefineAggregate(context, statement) : Define(context, statement);
        made = made with { SchemaOid = schema.Oid };
        StoredFunction? old = context.Catalog.StoredRoutines.Find(schema.Oid, made.Name, made.InputOids);
        RoutineDef? ofPicodata = RoutineDdl.Like(context, schema, made);
        if ((old is not null || ofPicodata is not null) && !statement.OrReplace)
        {
            context.Notice(SqlStates.DuplicateFunction, statement.IfNotExists ? $"procedure {made.Name} already exists, skipping" : throw Duplicate(made.Name));
            return tag;
        }

        if (ofPicodata is not null)
        {
            context.Gate.Require(AccessCommand.Replace, made.IsProcedure ? AccessObject.Of(ofPicodata) : throw OtherKind(made.Name, "procedure"));
            RoutineDdl.Delete(context, ofPicodata);
        }

        if (old is not null)
        {
            context.Gate.Require(AccessCommand.Replace, old.AsObject);
            CheckReplaces(context.Catalog, old, made);
        }

        uint id = old?.Id ?? NextId(context);
        made = made with { Id = id, Owner = old?.Owner ?? ofPicodata?.Owner ?? context.User.Id, Comment = old?.Comment };
        Put(context, made);
        if (old is null && ofPicodata is null)
        {
            UserRows.Put(context.Transaction, new PrivilegeEntry(context.User.Id, UserCatalog.Public, "execute", "routine", id), 1);
        }

        context.Reload();
        Validate(context, made);
        context.Audit(made.Kind, "create", "created", made.Name);
        return tag;
    }

    public static void Put(DdlContext context, StoredFunction function) => context.Writer.Put(SystemSpaces.Schema, function.Key, function.ToRow());

    public static DbException Duplicate(string name) => new(SqlStates.DuplicateFunction, $"function \"{name}\" already exists with same argument types");

    /// <summary>The function with what CREATE or ALTER says of it; 42P13, 22023, 42501.</summary>
    public static StoredFunction WithOptions(DdlContext context, StoredFunction function, FunctionOptions said)
    {
        if (function is StoredAggregate)
        {
            throw new DbException(
                SqlStates.WrongObjectType, $"\"{function.Name}\" is an aggregate function", hint: "use CREATE OR REPLACE AGGREGATE");
        }

        if (function.IsProcedure && said is not { Volatility: null, IsStrict: null, IsLeakproof: null, Parallel: null, Cost: null, Rows: null })
        {
            throw Invalid("invalid attribute in procedure definition");
        }

        if (said.Rows is not null && !function.ReturnsSet)
        {
            throw new DbException(SqlStates.InvalidParameterValue, "ROWS is not applicable when function does not return a set");
        }

        if (said.IsLeakproof == true && context.User.Id != UserCatalog.Admin)
        {
            throw new DbException(SqlStates.InsufficientPrivilege, "only admin can define a leakproof function");
        }

        return function with
        {
            Volatility = said.Volatility is { } volatility ? Enum.Parse<Volatility>(volatility, ignoreCase: true) : function.Volatility,
            IsStrict = said.IsStrict ?? function.IsStrict,
            IsSecurityDefiner = said.IsSecurityDefiner ?? function.IsSecurityDefiner,
            IsLeakproof = said.IsLeakproof ?? function.IsLeakproof,
            Parallel = said.Parallel ?? function.Parallel,
            Cost = said.Cost ?? function.Cost,
            Rows = said.Rows ?? function.Rows,
            Settings = said.Settings.Aggregate(function.Settings, (known, next) => WithSetting(context, known, next.Name, next.Values)),
        };
    }

    public static uint NextId(DdlContext context) =>
        context.NewId(IdRange.Functions, catalog => catalog.StoredRoutines.Functions.Select(other => other.Id));

    private static IReadOnlyList<(string Name, string Value)> WithSetting(DdlContext context, IReadOnlyList<(string Name, string Value)> known, string name, IReadOnlyList<string>? values)
    {
        if (name == "all" && values is [])
        {
            return [];
        }

        SettingDef? setting = SettingDef.IsCustom(name) ? null : SettingDef.Find(name);
        name = setting?.Name ?? name;
        if (SessionIdentity.Keeps(name) || name.StartsWith("transaction_", StringComparison.Ordinal))
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"SET {name} of a function is not supported");
        }

        string? value = values is null ? context.Evaluation.Settings?.Get(name) : values.Count == 0 ? null : string.Join(", ", name == "search_path" ? values.Select(CatalogLoader.Quote) : values);
        _ = value is null || setting is null ? null : RoleOptions.Keepable(setting, context.User.Id).Normalize(value);
        IEnumerable<(string, string)> others = known.Where(other => other.Name != name);
        return value is null ? [.. others] : [.. others, (name, value)];
    }

    private static StoredFunction Define(DdlContext context, CreateFunctionStatement statement)
    {
        string language = statement.Language ?? (statement.HasStandardBody || statement.IsProcedure ? "sql" : throw Invalid("no language specified"));
        var function = new StoredFunction
        {
            Name = DdlContext.NewName(new ObjectName([statement.Name.Name])),
            IsProcedure = statement.IsProcedure,
            Language = statement.HasStandardBody && language != "sql" ? throw Invalid("inline SQL function body only valid for language SQL") : language,
            Body = statement.Body ?? throw Invalid("no function body specified"),
            HasStandardBody = statement.HasStandardBody,
            Parameters = [.. statement.Parameters.Select(parameter => Define(context, parameter))],
            ReturnsSet = statement.ReturnsSet,
            Rows = statement.ReturnsSet ? 1000 : 0,
        };
        CheckParameters(context.Catalog, function);
        uint[] outputs = [.. function.Parameters.Where(parameter => parameter.IsOutput).Select(parameter => parameter.TypeOid)];
        uint? ofOutputs = outputs is [var only] && !function.IsProcedure ? only : outputs.Length > 0 ? SqlType.Record.Oid : function.IsProcedure ? SqlType.Void.Oid : null;
        uint result = statement.Result is null ? ofOutputs ?? throw Invalid("function result type must be specified") : TypeOf(context, statement.Result).Oid;
        function = function with
        {
            ResultOid = result == (ofOutputs ?? result) ? result : throw Invalid($"function result type must be {StoredFunction.TypeOf(context.Catalog, ofOutputs!.Value).DisplayName} because of OUT parameters"),
        };
        CheckResult(context.Catalog, function);
        return WithOptions(context, function, statement.Options);
    }

    private static StoredAggregate DefineAggregate(DdlContext context, CreateFunctionStatement statement)
    {
        var signature = new StoredFunction
        {
            Name = DdlContext.NewName(new ObjectName([statement.Name.Name])),
            Language = "internal",
            Parameters = [.. statement.Parameters.Select(parameter => Define(context, parameter))],
        };
        CheckParameters(context.Catalog, signature);
        return AggregateDdl.Define(context, signature, statement.Aggregate!);
    }

    private static StoredParameter Define(DdlContext context, FunctionParameter parameter)
    {
        SqlType type = TypeOf(context, parameter.Type);
        if (type == SqlType.Any || type == SqlType.Trigger || type == SqlType.Void || type == SqlType.Unknown)
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"functions cannot accept type {type.DisplayName}", position: parameter.Position);
        }

        if (parameter.Mode == 'v' && !DomainType.BaseOf(type).IsArray && type != SqlType.AnyArray && type != SqlType.AnyCompatibleArray)
        {
            throw Invalid("VARIADIC parameter must be an array");
        }

        if (parameter.Default is { } text)
        {
            BoundExpression value = context.Binder().BindConstantExpression(SqlParser.ParseExpression(text), PolymorphicTypes.IsPolymorphic(type) ? null : DomainType.BaseOf(type), column: parameter.Name);
            if (Conditions.HasSubquery(value))
            {
                throw new DbException(SqlStates.FeatureNotSupported, "cannot use subquery in DEFAULT expression");
            }
        }

        return new StoredParameter(parameter.Name, parameter.Mode, type.Oid, parameter.Default is null ? null : context.Keep(parameter.Default));
    }

    private static SqlType TypeOf(DdlContext context, FunctionType written)
    {
        SqlType type = written.IsOfColumn
            ? PlInterpreter.TypeOfColumn(written.Name.Name, context.Catalog).Declared
            : TypeNames.Declared(written.Name, context.Catalog).Type;
        MemberVersions.RequireType(context.Transaction, type);
        return type;
    }

    private static void CheckParameters(CatalogSnapshot catalog, StoredFunction function)
    {
        if (function.InputOids.Count() > MostParameters)
        {
            throw new DbException(SqlStates.TooManyArguments, $"functions cannot have more than {MostParameters} arguments");
        }

        foreach ((int place, StoredParameter parameter) in function.Parameters.Index())
        {
            RunningStatement.ThrowIfCancelled();
            StoredParameter[] before = [.. function.Parameters.Take(place)];
            string? wrong = parameter.Name.Length > 0 && before.Any(other => other.Name == parameter.Name && (other.IsInput == parameter.IsInput || other.IsOutput == parameter.IsOutput))
                    ? $"parameter name \"{parameter.Name}\" used more than once"
                : !parameter.IsInput && parameter.Default is not null ? "only input parameters can have default values"
                : parameter.Mode == 't' && before.Any(other => other.Mode is 'o' or 'b') ? "OUT and INOUT arguments aren't allowed in TABLE functions"
                : !parameter.IsInput && !function.IsProcedure ? null
                : before.Any(other => other.Mode == 'v') ? "VARIADIC parameter must be the last input parameter"
                : parameter.Default is null && before.Any(other => other.Default is not null) ? "input parameters after one with a default value must also have defaults"
                : function.Language == "sql" && StoredFunction.TypeOf(catalog, parameter.TypeOid) == SqlType.Record ? "SQL functions cannot have arguments of type record"
                : null;
            if (wrong is not null)
            {
                throw Invalid(wrong);
            }
        }
    }

    private static void CheckResult(CatalogSnapshot catalog, StoredFunction function)
    {
        bool IsOpen(uint oid) => PolymorphicTypes.IsPolymorphic(StoredFunction.TypeOf(catalog, oid));
        bool FollowsFromInputs(uint oid) => function.InputOids.Where(IsOpen)
            .Any(input => PolymorphicTypes.Determines(StoredFunction.TypeOf(catalog, input), StoredFunction.TypeOf(catalog, oid)));
        string? wrong = function.IsTrigger && function.Language == "sql" ? "SQL functions cannot return type trigger"
            : function.IsTrigger && function.Parameters.Count > 0 ? "trigger functions cannot have declared arguments"
            : function.ResultOid == SqlType.Any.Oid || function.ResultOid == SqlType.Unknown.Oid ? $"functions cannot return type {StoredFunction.TypeOf(catalog, function.ResultOid).DisplayName}"
            : !function.Parameters.Select(parameter => parameter.TypeOid).Append(function.ResultOid).Where(IsOpen).All(FollowsFromInputs)
                ? "cannot determine result data type"
            : function.HasStandardBody && function.InputOids.Any(IsOpen) ? "SQL function with unquoted function body cannot have polymorphic arguments"
            : null;
        if (wrong is not null)
        {
            throw Invalid(wrong);
        }
    }

    /// <summary>What views and plans have taken from a function must stay.</summary>
    private static void CheckReplaces(CatalogSnapshot catalog, StoredFunction old, StoredFunction made)
    {
        if (old.Kind != made.Kind)
        {
            throw OtherKind(old.Name, old.Kind.Name);
        }

        (StoredParameter Old, StoredParameter New)[] inputs = [.. old.Parameters.Where(one => one.IsInput).Zip(made.Parameters.Where(one => one.IsInput))];
        string? wrong = old.ResultOid != made.ResultOid || old.ReturnsSet != made.ReturnsSet || (old.ResultOid == SqlType.Record.Oid && !Outputs(old).SequenceEqual(Outputs(made)))
                ? "cannot change return type of existing function"
            : inputs.FirstOrDefault(pair => pair.Old.Name.Length > 0 && pair.Old.Name != pair.New.Name).Old is { } renamed ? $"cannot change name of input parameter \"{renamed.Name}\""
            : inputs.Any(pair => pair.Old.Default is not null && pair.New.Default is null) ? "cannot remove parameter defaults from existing function"
            : null;
        if (wrong is not null)
        {
            throw Invalid(wrong, $"Use DROP {old.Kind.Word} {old.Signature(catalog)} first.");
        }

        static IEnumerable<(string, uint)> Outputs(StoredFunction function) => function.Parameters.Where(one => one.IsOutput).Select(one => (one.Name, one.TypeOid));
    }

    /// <summary>PL/pgSQL is parsed and its types are looked up. Statements of SQL are bound, up to the first that may make what the others name.</summary>
    private static void Validate(DdlContext context, StoredFunction function)
    {
        // A standard body is no exception: its names are resolved at each run, and a dump may create their objects later.
        if (function is StoredAggregate || context.Evaluation.Settings?.Get("check_function_bodies") == "off")
        {
            return;
        }

        try
        {
            // names mean something else along a path of the function's own
            if (function.Parsed is var body && function.Settings.All(setting => setting.Name != "search_path"))
            {
                CheckNames(context, function, body);
            }
        }
        catch (DbException error)
        {
            throw RoutineErrors.Within(error, function.Language == "sql" ? $"SQL function \"{function.Name}\"" : null);
        }
    }

    private static void CheckNames(DdlContext context, StoredFunction function, RoutineBody body)
    {
        foreach (PlVariable variable in body.Variables.Where(variable => variable.Type is { Like: null }))
        {
            PlInterpreter.Resolve(variable.Type!, context.Catalog);
        }

        if (body.Block is not null || function.InputOids.Any(oid => PolymorphicTypes.IsPolymorphic(StoredFunction.TypeOf(context.Catalog, oid))))
        {
            return;
        }

        CalledFunction called = CalledFunction.Of(function, context.Catalog, type => type);
        IReadOnlyList<ResultColumn>? columns = null;
        foreach (RoutineSql sql in body.Statements)
        {
            if (!StatementKinds.IsData(sql.Statement))
            {
                return;
            }

            columns = SqlBodies.Bind(context.Catalog, context.Evaluation, called, sql).Statement.ResultColumns;
        }

        SqlFunctions.CheckResult(called, columns);
    }

    private static DbException Invalid(string message, string? hint = null) => new(SqlStates.InvalidFunctionDefinition, message, hint: hint);

    private static DbException OtherKind(string name, string kind) => new(SqlStates.WrongObjectType, "cannot change routine kind", $"\"{name}\" is {(kind[0] == 'a' ? "an" : "a")} {kind}.");
}
