using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.SystemViews;

/// <summary>Definitions as SQL text: identifiers, indexes, constraints.</summary>
internal static class Deparser
{
    /// <summary>A name as it can stand in SQL: quoted unless it is a plain lower-case word that is not reserved.</summary>
    public static string Identifier(string name)
    {
        bool plain = name.Length > 0 && (char.IsAsciiLetterLower(name[0]) || name[0] == '_')
            && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '_' or '$')
            && (Keywords.Find(name) is var keyword && (keyword == Keyword.None || keyword > Keyword.LastColumnName));
        return plain ? name : "\"" + name.Replace("\"", "\"\"") + "\"";
    }

    /// <summary>The name with its schema.</summary>
    public static string Qualified(string schema, string name) => Identifier(schema) + "." + Identifier(name);

    /// <summary>CREATE INDEX.</summary>
    public static string Index(TableDef table, TableIndex index, Functions.EvaluationContext? reader = null, bool isPretty = false) =>
        $"CREATE {(index.IsUnique || index.IsDeferrable ? "UNIQUE " : "")}INDEX {Identifier(index.Name)} ON {(table.PartitionKey is null ? "" : "ONLY ")}{Qualified(SystemScan.SchemaOf(table), table.Name)} {IndexTail(table, index, reader, isPretty)}";

    /// <summary>PRIMARY KEY (a, b) or UNIQUE (a).</summary>
    public static string Constraint(TableDef table, TableIndex index) =>
        Constraint(table, index, string.Join(", ", index.Parts.Select(part => Identifier(table.Columns[part.Ordinal].Name))));

    /// <summary>The same with its parts as given.</summary>
    public static string Constraint(TableDef table, TableIndex index, string parts) =>
        $"{(index.IsPrimary ? "PRIMARY KEY" : "UNIQUE")}{Nulls(index)} ({parts}){Include(table, index)}"
        + (index.IsDeferrable ? " DEFERRABLE" : "") + (index.Options.Deferral == Deferral.Deferred ? " INITIALLY DEFERRED" : "");

    /// <summary>CREATE INDEX from USING on.</summary>
    public static string IndexTail(TableDef table, TableIndex index, Functions.EvaluationContext? reader = null, bool isPretty = false)
    {
        var text = new IndexText(table, index, reader, isPretty);
        return $"USING {index.Definition.Method} ({text.Keys}){Include(table, index)}{Nulls(index)}{text.Where}";
    }

    private static string Nulls(TableIndex index) => index.Storage.NullsAreEqual ? " NULLS NOT DISTINCT" : "";

    private static string Include(TableDef table, TableIndex index) =>
        index.Options.Include.Count == 0 ? "" : $" INCLUDE ({string.Join(", ", index.Options.Include.Select(ordinal => Identifier(table.Columns[ordinal].Name)))})";

    /// <summary>CHECK ((a > 0)).</summary>
    /// <param name="printed">The condition as <see cref="ExpressionText"/> prints it; null to show it as it was written.</param>
    public static string Check(CheckDef check, string? printed = null) => $"CHECK ({printed ?? $"({check.Text})"}){(check.IsNotValid ? " NOT VALID" : "")}";

    /// <summary>CREATE PROCEDURE.</summary>
    public static string Routine(RoutineDef routine) =>
        $"CREATE OR REPLACE PROCEDURE {Qualified(routine.Schema.Name, routine.Name)}({Arguments(routine)})\n LANGUAGE sql\nAS $procedure${routine.Body}$procedure$\n";

    /// <summary>Types of a procedure's parameters.</summary>
    public static string Arguments(RoutineDef routine) => string.Join(", ", routine.Parameters.Select(type => type.DisplayName));
}
