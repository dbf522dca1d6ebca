using static Picodata.Server.CopiedTable;

namespace Picodata.Server;

/// <summary>A foreign key of a table of the past.</summary>
/// <param name="Table">The table that has it.</param>
/// <param name="Parent">The table that it refers to. Both are written as SQL text.</param>
/// <param name="Definition">As pg_get_constraintdef gives it.</param>
internal sealed record PastKey(string Name, string Table, string Parent, string Definition)
{
    private const string NotValid = " NOT VALID";

    /// <summary>Its rows were proved to have their parents.</summary>
    public bool WasValid => !Definition.EndsWith(NotValid, StringComparison.Ordinal);

    public static async Task<IReadOnlyList<PastKey>> AllAsync(PgClient past, CancellationToken cancel)
    {
        const string query = "SELECT conname, conrelid::regclass::text, confrelid::regclass::text, pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'f' ORDER BY oid";
        return [.. (await past.QueryAsync(query, cancel))[0].Rows.Select(row => new PastKey(row[0]!, row[1]!, row[2]!, row[3]!))];
    }

    /// <summary>The statement that makes it between other tables, without a look at their rows. Names are SQL text.</summary>
    public string Add(string table, string parent)
    {
        string definition = Definition.Replace($") REFERENCES {Parent}(", $") REFERENCES {parent}(", StringComparison.Ordinal);
        return $"ALTER TABLE {table} ADD CONSTRAINT {Quoted(Name)} {definition}{(WasValid ? NotValid : "")}";
    }

    public string Validate(string table) => $"ALTER TABLE {table} VALIDATE CONSTRAINT {Quoted(Name)}";

    public string Drop() => $"ALTER TABLE {Table} DROP CONSTRAINT {Quoted(Name)}";
}
