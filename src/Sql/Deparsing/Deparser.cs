using Picodata.Sql.Parsing;

namespace Picodata.Sql.Deparsing;

/// <summary>Definitions as SQL text: indexes, constraints and procedures.</summary>
internal static class Deparser
{
    /// <summary>CREATE INDEX.</summary>
    public static string Index(TableDef table, TableIndex index, Functions.EvaluationContext? reader = null, bool isPretty = false) =>
        $"CREATE {(IndexShapes.IsUnique(index) ? "UNIQUE " : "")}INDEX {Identifiers.Quote(index.Name)} "
        + $"ON {(table.PartitionKey is null ? "" : "ONLY ")}{Identifiers.Qualify(ClientView.SchemaOf(table), table.Name)} "
        + $"{PrintedIndexText.For(table, index, reader, isPretty).Tail}";

    /// <summary>PRIMARY KEY (a, b) or UNIQUE (a).</summary>
    public static string Constraint(TableDef table, TableIndex index) =>
        Constraint(table, index, string.Join(", ", index.Keys.Select(key => Identifiers.Quote(table.Columns[key.Ordinal].Name))));

    /// <summary>The same with its parts as given.</summary>
    public static string Constraint(TableDef table, TableIndex index, string parts) =>
        $"{(index.IsPrimary ? "PRIMARY KEY" : "UNIQUE")}{new IndexText(table, index).Nulls} ({parts}){new IndexText(table, index).Include}"
        + DeferralOf(index);

    /// <summary>EXCLUDE USING gist (a WITH =, b WITH &amp;&amp;).</summary>
    /// <param name="reader">Null for the expressions as they are stored.</param>
    public static string Exclusion(TableDef table, TableIndex index, Functions.EvaluationContext? reader = null, bool isPretty = false) =>
        PrintedIndexText.For(table, index, reader, isPretty).Exclusion + DeferralOf(index);

    private static string DeferralOf(TableIndex index) =>
        (index.IsDeferrable ? " DEFERRABLE" : "") + (index.Options.Deferral == Deferral.Deferred ? " INITIALLY DEFERRED" : "");

    /// <summary>CHECK ((a > 0)).</summary>
    /// <param name="printed">The condition as <see cref="ExpressionText"/> prints it; null to show it as it was written.</param>
    public static string Check(CheckDef check, string? printed = null) => $"CHECK ({printed ?? $"({check.Text})"}){(check.IsNotValid ? " NOT VALID" : "")}";

    /// <summary>CREATE PROCEDURE.</summary>
    public static string Routine(RoutineDef routine) =>
        $"CREATE OR REPLACE PROCEDURE {Identifiers.Qualify(routine.Schema.Name, routine.Name)}({Arguments(routine)})\n LANGUAGE sql\nAS $procedure${routine.Body}$procedure$\n";

    /// <summary>Types of a procedure's parameters.</summary>
    public static string Arguments(RoutineDef routine) => string.Join(", ", routine.Parameters.Select(type => type.DisplayName));
}
