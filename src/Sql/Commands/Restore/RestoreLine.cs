using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>One row of the answer to a RESTORE statement.</summary>
/// <param name="What">One of the constants of this class.</param>
/// <param name="Space">Of a table: its space, in the backup where the request names one.</param>
/// <param name="Number">Of a table: the space that receives its rows. Of a sum: the number of rows.
/// Of a partition: the <paramref name="Space"/> of its root, with which its rows are counted.</param>
public sealed record RestoreLine(string What, string Text, uint Space = 0, long Number = 0)
{
    /// <summary>A table that waits for its rows, is staged or is restored.</summary>
    public const string Table = "table";

    /// <summary>A restored object other than a table.</summary>
    public const string Object = "object";

    /// <summary>Something that did not come back as it was.</summary>
    public const string LeftOut = "left out";

    /// <summary>Something that the user should know of, though nothing is lost.</summary>
    public const string Note = "note";

    /// <summary>A statement that validates a foreign key, to be run in the target database.</summary>
    public const string Validation = "validation";

    /// <summary>The fingerprint of a table's rows.</summary>
    public const string Sum = "sum";

    internal static readonly ResultColumn[] Columns =
    [
        new("what", SqlType.Text), new("text", SqlType.Text), new("space", SqlType.Int8), new("number", SqlType.Int8),
        new("name", SqlType.Text),
    ];

    /// <summary>The name that the object has in the cluster.</summary>
    public string? Name { get; init; }

    /// <summary>Reads a row in text format.</summary>
    public static RestoreLine Parse(string?[] row) =>
        new(row[0]!, row[1]!, uint.Parse(row[2]!, CultureInfo.InvariantCulture), long.Parse(row[3]!, CultureInfo.InvariantCulture))
        {
            Name = row[4],
        };

    internal Datum[] ToRow() =>
        [Datum.Text(What), Datum.Text(Text), Datum.Int(Space), Datum.Int(Number), Name is null ? Datum.Null : Datum.Text(Name)];
}
