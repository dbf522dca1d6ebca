using System.Text;
using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>Stored functions and triggers in pg_proc, pg_trigger, pg_depend and information_schema, and the functions that tell of them.</summary>
internal static class RoutineRows
{
    /// <summary>pg_language.oid of PL/pgSQL.</summary>
    public const uint Plpgsql = 13500;

    private const uint OfTypes = 1247, OfFunctions = 1255, OfRelations = 1259, OfSchemas = 2615, OfTriggers = 2620, SqlLanguage = 14;

    private const uint Internal = 12;

    /// <summary>Adds to the rows that others have given.</summary>
    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        Add("pg_proc", scan => scan.Catalog.StoredFunctions.Select(function => Function(scan, function)));
        Add("pg_aggregate", AggregateRows.Rows);
        Add("pg_trigger", scan => Triggers(scan).Select(one => Trigger(scan, one.Table, one.Trigger)));
        Add("pg_depend", Dependencies);
        Add("information_schema.routines", scan => scan.Catalog.StoredFunctions.Where(scan.Visible.Shows).Select(function => Routine(scan, function)));
        Add("information_schema.parameters", scan => scan.Catalog.StoredFunctions.Where(scan.Visible.Shows).SelectMany(function => Parameters(scan, function)));
        Add("information_schema.triggers", StandardTriggers);

        void Add(string name, RowSourceOfSystem more) => rows[name] = rows.TryGetValue(name, out RowSourceOfSystem? others) ? scan => others(scan).Concat(more(scan)) : more;
    }

    public static void Register()
    {
        AddOverloads("pg_get_triggerdef", SqlType.Text, [[SqlType.Oid_], [SqlType.Oid_, SqlType.Bool]], (arguments, context) =>
        {
            (CatalogSnapshot catalog, uint oid) = (context.Catalog(), arguments.Oid(0));
            StoredTrigger? trigger = catalog.StoredRoutines.Triggers.FirstOrDefault(one => one.Oid == oid);
            return TextOrNull(trigger is null ? null : RoutineTexts.Definition(catalog, trigger, isPretty: arguments is [_, { AsBool: true }]));
        });
        Add("pg_get_function_sqlbody", SqlType.Text, [SqlType.Oid_], (arguments, context) => TextOrNull(Find(arguments, context) is { HasStandardBody: true } function ? Definitions.OfBody(function, context) : null));
        Add("pg_get_function_arg_default", SqlType.Text, [SqlType.Oid_, SqlType.Int8], (arguments, context) =>
            TextOrNull(RoutineTexts.Default(context, Find(arguments, context)?.Parameters.ElementAtOrDefault((int)arguments[1].AsInt - 1))));
        foreach (string name in (string[])["pg_function_is_visible", "pg_operator_is_visible"])
        {
            Add(name, SqlType.Bool, [SqlType.Oid_], (arguments, context) =>
                Datum.Bool(Find(arguments, context) is not { } function || context.Catalog().IsVisible(function)));
        }

        Add("pg_trigger_depth", SqlType.Int4, [], (_, context) => Datum.Int(context.Feature<RoutineCalls>().TriggerDepth));
    }

    /// <summary>The pg_get_function family.</summary>
    public static void RegisterTexts()
    {
        Add("pg_get_functiondef", SqlType.Text, [SqlType.Oid_], OrStored(Definition, (arguments, context) =>
            TextOrNull(FindRoutine(context, arguments.Oid(0)) is RoutineDef routine ? Deparser.Routine(routine) : null)));
        foreach (string name in (string[])["pg_get_function_arguments", "pg_get_function_identity_arguments"])
        {
            bool defaults = name == "pg_get_function_arguments";
            Add(name, SqlType.Text, [SqlType.Oid_], OrStored((at, one) => RoutineTexts.Arguments(at, one, defaults), (arguments, context) =>
            {
                uint oid = arguments.Oid(0);
                if (FindRoutine(context, oid) is RoutineDef routine)
                {
                    return Datum.Text(Deparser.Arguments(routine));
                }

                return TextOrNull(FindFunction(oid) is FunctionDef function ? Arguments(function) : null);
            }));
        }

        Add("pg_get_function_result", SqlType.Text, [SqlType.Oid_], OrStored(
            (reader, stored) => RoutineTexts.Result(reader.Catalog(), stored),
            (arguments, _) => TextOrNull(FindFunction(arguments.Oid(0)) is FunctionDef function
                ? (function.Kind == FunctionKind.Set ? "SETOF " : "") + function.Result.DisplayName
                : null)));
    }

    private static string Definition(EvaluationContext reader, StoredFunction function) => function is StoredAggregate
        ? throw new DbException(SqlStates.WrongObjectType, $"\"{function.Name}\" is an aggregate function")
        : RoutineTexts.Definition(reader, function);

    private static string Arguments(FunctionDef function)
    {
        IEnumerable<string> fixedOnes = function.Parameters.Select(type => type.DisplayName);
        return string.Join(", ", function.Variadic is null ? fixedOnes : fixedOnes.Append($"VARIADIC {function.Variadic.DisplayName}[]"));
    }

    private static RoutineDef? FindRoutine(EvaluationContext context, uint oid) =>
        context.Catalog().Routines.FirstOrDefault(routine => routine.Oid == oid);

    private static FunctionDef? FindFunction(uint oid) =>
        FunctionTable.BuiltIn.All.FirstOrDefault(function => function.Oid == oid);

    /// <summary>What a function of the pg_get_function family says when its first argument is a stored function; else what <paramref name="others"/> says.</summary>
    private static ScalarBody OrStored(Func<EvaluationContext, StoredFunction, string?> text, ScalarBody others) => (arguments, context) =>
        Find(arguments, context) is { } function ? TextOrNull(text(context, function)) : others(arguments, context);

    public static IEnumerable<(uint Class, uint Oid, string? Text)> Comments(CatalogSnapshot catalog) =>
        catalog.StoredFunctions.Select(function => (OfFunctions, function.Oid, function.Comment))
            .Concat(catalog.StoredNotations.Select(one => (NotationRows.ClassOf(one), one.Oid, one.Comment)))
            .Concat(catalog.Relations.OfType<TableDef>().Concat(ViewTriggers.Tables(catalog)).SelectMany(table => table.Triggers).Select(trigger => (OfTriggers, trigger.Oid, trigger.Comment)));

    private static StoredFunction? Find(ReadOnlySpan<Datum> arguments, EvaluationContext context) => context.Catalog().StoredRoutines.Find(arguments.Oid(0));

    private static IEnumerable<(TableDef Table, StoredTrigger Trigger)> Triggers(SystemScan scan) =>
        scan.Tables().Concat(ViewTriggers.Tables(scan.Catalog)).SelectMany(table => table.Triggers.Select(trigger => (table, trigger)));

    private static string? Default(SystemScan scan, StoredParameter parameter) => scan.Session.Evaluation is { } reader ? RoutineTexts.Default(reader, parameter) : parameter.Default;

    private static Datum[] Function(SystemScan scan, StoredFunction function)
    {
        IReadOnlyList<StoredParameter> all = function.Parameters;
        SqlType? variadic = all.FirstOrDefault(parameter => parameter.Mode == 'v') is { } last ? StoredFunction.TypeOf(scan.Catalog, last.TypeOid) : null;
        string[] defaults = [.. all.Select(parameter => Default(scan, parameter)).OfType<string>()];
        RowBuilder row = scan.Row()
            .Set("oid", function.Oid)
            .Set("proname", function.Name)
            .Set("pronamespace", function.SchemaOid)
            .Set("proowner", CatalogOids.Role(function.Owner))
            .Set("prolang", function is StoredAggregate ? Internal : function.Language == StoredFunction.Plpgsql ? Plpgsql : SqlLanguage)
            .Set("procost", function.Cost)
            .Set("prorows", function.Rows)
            .Set("provariadic", variadic is null ? 0 : (variadic.Element ?? (variadic == SqlType.AnyArray ? SqlType.AnyElement : SqlType.AnyCompatible)).Oid)
            .Set("prokind", function.Kind.Name[..1])
            .Set("prosecdef", function.IsSecurityDefiner)
            .Set("proleakproof", function.IsLeakproof)
            .Set("proisstrict", function.IsStrict)
            .Set("proretset", function.ReturnsSet)
            .Set("provolatile", function.Volatility.ToString()[..1].ToLowerInvariant())
            .Set("proparallel", function.Parallel[..1])
            .Set("pronargs", function.InputOids.Count())
            .Set("pronargdefaults", defaults.Length)
            .Set("prorettype", function.ResultOid)
            .SetArray("proargtypes", function.InputOids.Select(oid => (long)oid))
            .Set("proargdefaults", defaults.Length == 0 ? null : string.Join(", ", defaults))
            .Set("prosrc", function.HasStandardBody ? "" : function.Body)
            .Set("prosqlbody", function.HasStandardBody ? function.Body : null)
            .Set("proacl", AccessLists.Of(scan, function));
        if (all.Any(parameter => parameter.Mode != 'i' || function.IsProcedure))
        {
            row.SetArray("proallargtypes", all.Select(parameter => (long)parameter.TypeOid)).SetArray("proargmodes", all.Select(parameter => parameter.Mode.ToString()));
        }

        row = all.Any(parameter => parameter.Name.Length > 0) ? row.SetArray("proargnames", all.Select(parameter => parameter.Name)) : row;
        return (function.Settings.Count > 0 ? row.SetArray("proconfig", function.Settings.Select(setting => $"{setting.Name}={setting.Value}")) : row).Done();
    }

    private static StoredTrigger? OriginOf(SystemScan scan, TableDef table, StoredTrigger trigger) =>
        trigger.IsInherited ? PartitionTriggers.Origins(scan.Catalog.PartitionOf(table)).FirstOrDefault(origin => origin.Name == trigger.Name) : null;

    private static Datum[] Trigger(SystemScan scan, TableDef table, StoredTrigger trigger) => scan.Row()
        .Set("oid", trigger.Oid)
        .Set("tgrelid", table.Oid)
        .Set("tgparentid", OriginOf(scan, table, trigger)?.Oid ?? 0)
        .Set("tgname", trigger.Name)
        .Set("tgfoid", trigger.Function.Oid)
        .Set("tgtype", (int)trigger.Kind)
        .Set("tgenabled", trigger.Firing.ToString())
        .Set("tgconstraint", trigger.Deferral is null ? 0 : trigger.Oid)
        .Set("tgdeferrable", trigger.Deferral is Deferral.Immediate or Deferral.Deferred)
        .Set("tginitdeferred", trigger.Deferral == Deferral.Deferred)
        .Set("tgnargs", trigger.Arguments.Count)
        .SetArray("tgattr", trigger.Columns.Select(column => table.FindColumn(column) + 1L))
        .Set("tgargs", Datum.Bytes(Encoding.UTF8.GetBytes(string.Concat(trigger.Arguments.Select(argument => argument + '\0')))))
        .Set("tgqual", trigger.When)
        .Set("tgoldtable", trigger.OldRows)
        .Set("tgnewtable", trigger.NewRows)
        .Done();

    /// <summary>A trigger goes with its table and needs its function; a function needs its schema, its types and what an SQL-standard body names.</summary>
    private static IEnumerable<Datum[]> Dependencies(SystemScan scan)
    {
        foreach ((TableDef table, StoredTrigger trigger) in Triggers(scan))
        {
            yield return Row(OfTriggers, trigger.Oid, OfRelations, table.Oid, "a");
            yield return Row(OfTriggers, trigger.Oid, OfFunctions, trigger.Function.Oid, "n");
            if (OriginOf(scan, table, trigger) is { } origin)
            {
                yield return Row(OfTriggers, trigger.Oid, OfTriggers, origin.Oid, "P");
            }
        }

        foreach (StoredFunction function in scan.Catalog.StoredFunctions)
        {
            yield return Row(OfFunctions, function.Oid, OfSchemas, function.SchemaOid, "n");
            foreach (uint needed in function.References.Distinct().Where(oid => oid >= CatalogOids.FirstUser))
            {
                yield return Row(OfFunctions, function.Oid, scan.Catalog.FindType(needed) is null ? OfFunctions : OfTypes, needed, "n");
            }

            if (function.HasStandardBody && scan.Session.Evaluation is { } reader)
            {
                foreach ((uint kind, uint oid) in BodyDependencies.Of(function, scan.Catalog, reader))
                {
                    yield return Row(OfFunctions, function.Oid, kind, oid, "n");
                }
            }
        }

        Datum[] Row(uint catalog, uint oid, uint ofNeeded, uint needed, string kind) =>
            scan.Row().Set("classid", catalog).Set("objid", oid).Set("refclassid", ofNeeded).Set("refobjid", needed).Set("deptype", kind).Done();
    }

    private static RowBuilder Specific(SystemScan scan, StoredFunction function) => scan.Row()
        .Set("specific_catalog", scan.Database)
        .Set("specific_schema", scan.Catalog.SchemaName(function.SchemaOid))
        .Set("specific_name", SpecificName(function.Name, function.Oid));

    /// <summary>Identifies one overload in the views of information_schema.</summary>
    public static string SpecificName(string name, uint oid) => $"{name}_{oid}";

    private static RowBuilder WithType(this RowBuilder row, SystemScan scan, uint oid, string prefix)
    {
        SqlType type = StoredFunction.TypeOf(scan.Catalog, oid);
        return row.Set("data_type", type.IsArray || !type.IsUserDefined ? InformationSchemaRows.DataType(type) : "USER-DEFINED")
            .Set(prefix + "udt_catalog", scan.Database)
            .Set(prefix + "udt_schema", UserType.Of(type)?.Schema ?? "pg_catalog")
            .Set(prefix + "udt_name", type.Name);
    }

    private static Datum[] Routine(SystemScan scan, StoredFunction function)
    {
        RowBuilder row = Specific(scan, function)
            .Set("routine_catalog", scan.Database)
            .Set("routine_schema", scan.Catalog.SchemaName(function.SchemaOid))
            .Set("routine_name", function.Name)
            .Set("routine_type", function is StoredAggregate ? null : function.Kind.Word)
            .Set("routine_body", function.Language == "sql" ? "SQL" : "EXTERNAL")
            .Set("routine_definition", !scan.Visible.Owns(function.AsObject) ? null : function.HasStandardBody ? "" : function.Body)
            .Set("external_language", function.Language.ToUpperInvariant())
            .Set("parameter_style", "GENERAL")
            .Yes("is_deterministic", function.Volatility == Volatility.Immutable)
            .Set("sql_data_access", "MODIFIES")
            .Yes("schema_level_routine", true)
            .Set("max_dynamic_result_sets", 0)
            .Set("security_type", function.IsSecurityDefiner ? "DEFINER" : "INVOKER");
        return (function.IsProcedure ? row : row.WithType(scan, function.ResultOid, "type_").Yes("is_null_call", function.IsStrict)).Done();
    }

    private static IEnumerable<Datum[]> Parameters(SystemScan scan, StoredFunction function) => function.Parameters.Select((parameter, i) => Specific(scan, function)
        .Set("ordinal_position", i + 1)
        .Set("parameter_mode", parameter.Mode == 'b' ? "INOUT" : parameter.IsOutput ? "OUT" : "IN")
        .Yes("is_result", false)
        .Yes("as_locator", false)
        .Set("parameter_name", parameter.Name.Length == 0 ? null : parameter.Name)
        .Set("parameter_default", Default(scan, parameter))
        .WithType(scan, parameter.TypeOid, "")
        .Done());

    /// <summary>One row for each event but TRUNCATE, which the standard has not.</summary>
    private static IEnumerable<Datum[]> StandardTriggers(SystemScan scan) =>
        from one in Triggers(scan)
        from kind in one.Trigger.Events
        where kind != TriggerKind.Truncate && scan.Visible.Shows((Relation?)one.Table.View ?? one.Table)
        let alike = one.Table.Triggers.Where(other => other.Kind.HasFlag(kind) && other.Timing == one.Trigger.Timing && other.Level == one.Trigger.Level)
        select scan.Row()
            .Set("trigger_catalog", scan.Database)
            .Set("trigger_schema", one.Table.Schema)
            .Set("trigger_name", one.Trigger.Name)
            .Set("event_manipulation", StoredTrigger.EventName(kind))
            .Set("event_object_catalog", scan.Database)
            .Set("event_object_schema", one.Table.Schema)
            .Set("event_object_table", one.Table.Name)
            .Set("action_order", alike.ToList().IndexOf(one.Trigger) + 1)
            .Set("action_condition", RoutineTexts.Condition(scan.Catalog, one.Trigger))
            .Set("action_statement", RoutineTexts.Action(scan.Catalog, one.Trigger))
            .Set("action_orientation", one.Trigger.Level)
            .Set("action_timing", one.Trigger.Timing)
            .Set("action_reference_old_table", one.Trigger.OldRows)
            .Set("action_reference_new_table", one.Trigger.NewRows)
            .Done();
}
