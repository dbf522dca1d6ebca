using System.Globalization;
using System.Text;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Deparsing;

/// <summary>Stored functions and triggers as SQL text, in PostgreSQL's layout. Bodies in quotes and the conditions of triggers are as they were written.</summary>
internal static class RoutineTexts
{
    public static string Definition(EvaluationContext reader, StoredFunction function)
    {
        CatalogSnapshot catalog = reader.Feature<ISessionCatalog>().Catalog;
        var text = new StringBuilder($"CREATE OR REPLACE {function.Kind.Word} {Identifiers.Qualify(catalog.SchemaName(function.SchemaOid), function.Name)}");
        text.Append(CultureInfo.InvariantCulture, $"({Arguments(reader, function, hasDefaults: true)})\n");
        text.Append(function.IsProcedure ? "" : $" RETURNS {Result(catalog, function)}\n").Append(" LANGUAGE ").Append(function.Language).Append('\n');
        string options = (function.Volatility == Volatility.Volatile ? "" : " " + function.Volatility.ToString().ToUpperInvariant())
            + (function.Parallel == "unsafe" ? "" : " PARALLEL " + function.Parallel.ToUpperInvariant())
            + (function.IsStrict ? " STRICT" : "") + (function.IsSecurityDefiner ? " SECURITY DEFINER" : "") + (function.IsLeakproof ? " LEAKPROOF" : "")
            + (function.Cost == 100 ? "" : string.Create(CultureInfo.InvariantCulture, $" COST {function.Cost}"))
            + (function.Rows is 0 or 1000 ? "" : string.Create(CultureInfo.InvariantCulture, $" ROWS {function.Rows}"));
        text.Append(options).Append(options.Length > 0 ? "\n" : "");
        foreach ((string name, string value) in function.Settings)
        {
            IEnumerable<string> values = name == "search_path" ? value.Split(", ").Select(schema => schema.Trim('"')) : [value];
            text.Append(" SET ").Append(Identifiers.Quote(name)).Append(" TO ").AppendJoin(", ", values.Select(Literal)).Append('\n');
        }

        string quote = "$" + function.Kind;
        while (function.Body.Contains(quote, StringComparison.Ordinal))
        {
            quote += "x";
        }

        return text.Append(function.HasStandardBody ? Definitions.OfBody(function, reader) : $"AS {quote}${function.Body}{quote}$").Append('\n').ToString();
    }

    public static string Arguments(EvaluationContext reader, StoredFunction function, bool hasDefaults) =>
        string.Join(", ", function.Parameters.Where(parameter => parameter.Mode != 't').Select(parameter =>
            parameter.Mode switch { 'o' => "OUT ", 'b' => "INOUT ", 'v' => "VARIADIC ", _ => function.IsProcedure ? "IN " : "" } + Parameter(reader.Feature<ISessionCatalog>().Catalog, parameter)
            + (hasDefaults && Default(reader, parameter) is { } value ? " DEFAULT " + value : "")));

    /// <summary>Null for none.</summary>
    public static string? Default(EvaluationContext reader, StoredParameter? parameter) => parameter?.Default is { } text && reader.Feature<ISessionCatalog>().Catalog is var catalog
        ? ExpressionText.PrintDefault(catalog.Shown(text), StoredFunction.TypeOf(catalog, parameter.TypeOid), reader)
        : null;

    /// <summary>Null for a procedure.</summary>
    public static string? Result(CatalogSnapshot catalog, StoredFunction function) => function.IsProcedure ? null
        : function.Parameters.Any(parameter => parameter.Mode == 't')
            ? $"TABLE({string.Join(", ", function.Parameters.Where(parameter => parameter.Mode == 't').Select(column => Parameter(catalog, column)))})"
        : (function.ReturnsSet ? "SETOF " : "") + catalog.Written(StoredFunction.TypeOf(catalog, function.ResultOid));

    /// <param name="isPretty">The table is written without its schema where the path finds it.</param>
    public static string Definition(CatalogSnapshot catalog, StoredTrigger trigger, bool isPretty)
    {
        Relation table = catalog.FindRelation(trigger.RelationOid)!;
        IEnumerable<string> events = trigger.Events.Select(kind =>
            StoredTrigger.EventName(kind) + (kind == TriggerKind.Update && trigger.Columns.Count > 0 ? " OF " + string.Join(", ", trigger.Columns.Select(Identifiers.Quote)) : ""));
        return $"CREATE {(trigger.Deferral is null ? "" : "CONSTRAINT ")}TRIGGER {Identifiers.Quote(trigger.Name)} {trigger.Timing} {string.Join(" OR ", events)} "
            + $"ON {(isPretty ? catalog.Written(table) : Identifiers.Qualify(table.Schema, table.Name))} "
            + (trigger.Deferral is { } deferral ? $"{(deferral == Deferral.None ? "NOT " : "")}DEFERRABLE INITIALLY {(deferral == Deferral.Deferred ? "DEFERRED" : "IMMEDIATE")} " : "")
            + ((trigger.OldRows ?? trigger.NewRows) is null ? "" : "REFERENCING ")
            + (trigger.OldRows is { } old ? $"OLD TABLE AS {Identifiers.Quote(old)} " : "") + (trigger.NewRows is { } now ? $"NEW TABLE AS {Identifiers.Quote(now)} " : "")
            + $"FOR EACH {trigger.Level} " + (Condition(catalog, trigger) is { } when ? $"WHEN {(isPretty ? when : $"({when})")} " : "") + Action(catalog, trigger);
    }

    /// <summary>In brackets; null for none.</summary>
    public static string? Condition(CatalogSnapshot catalog, StoredTrigger trigger) => trigger.When is null ? null : ExpressionText.Bracketed(TextNames.Translate(trigger.When, catalog.OfTexts, catalog));

    public static string Action(CatalogSnapshot catalog, StoredTrigger trigger)
    {
        string name = BuiltInRoutines.FindTrigger(trigger.FunctionId)?.Name ?? trigger.Function.Signature(catalog)[..^2];
        return $"EXECUTE FUNCTION {name}({string.Join(", ", trigger.Arguments.Select(Literal))})";
    }

    private static string Parameter(CatalogSnapshot catalog, StoredParameter parameter) =>
        (parameter.Name.Length == 0 ? "" : Identifiers.Quote(parameter.Name) + " ") + catalog.Written(StoredFunction.TypeOf(catalog, parameter.TypeOid));

    private static string Literal(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";
}
