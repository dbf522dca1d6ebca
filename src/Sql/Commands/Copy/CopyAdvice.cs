using System.Text.RegularExpressions;
using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>Hints for text and CSV that COPY refuses: how the file was probably saved, and what to do. Null where nothing stands out.</summary>
internal static partial class CopyAdvice
{
    /// <summary>For a line whose number of fields is not that of the columns.</summary>
    public static string? ForLine(string line, int fields, int columns, CopyOptions options)
    {
        if (line.AsSpan().Trim(" \u001a").IsEmpty)
        {
            return "The line is empty. Remove it.";
        }

        foreach (char other in ";,\t|")
        {
            if (other != options.Delimiter && fields < columns && line.AsSpan().Count(other) >= columns - 1)
            {
                string written = other == '\t' ? @"E'\t'" : $"'{other}'";
                return $"The fields seem to have another delimiter. Specify WITH (FORMAT csv, DELIMITER {written}).";
            }
        }

        return fields > columns && line[^1] == options.Delimiter ? "The line ends with a delimiter. Remove the empty columns." : null;
    }

    /// <summary>For a field that its column's type does not read.</summary>
    public static string? ForField(string text, ColumnDef column, DbException error, CopyOptions options)
    {
        if (error.SqlState == SqlStates.CharacterNotInRepertoire)
        {
            return ForEncoding;
        }

        if (text.Trim().Equals(column.Name, StringComparison.OrdinalIgnoreCase))
        {
            return options.Header == CopyHeader.None
                ? "The line seems to hold the names of the columns. Add the option HEADER."
                : "The names of the columns must be the first line. Remove the lines above them.";
        }

        if (text is "" or "NULL" or "null" or "NA" or "N/A" or "#N/A" or "-" or @"\N")
        {
            return text.Length == 0 && options is { Form: CopyForm.Csv, NullText: [] }
                ? $"If \"\" stands for no value, add the option FORCE_NULL ({column.Name})."
                : $"If that stands for no value, add the option NULL '{text}'.";
        }

        return column.Type.Category switch
        {
            'N' when FormattedNumber().IsMatch(text) => "Write numbers with a decimal point, without units or separators of thousands.",
            'D' when error.SqlState == SqlStates.DatetimeFieldOverflow => "Perhaps you need a different \"datestyle\" setting.",
            _ => null,
        };
    }

    /// <summary>For bytes that are not UTF-8.</summary>
    public const string ForEncoding = "Save the file as UTF-8, or name its encoding by an option such as ENCODING 'WIN1251' or ENCODING 'WIN1252'.";

    [GeneratedRegex(@"\d[,'\s]\d|[%\p{Sc}]")]
    private static partial Regex FormattedNumber();
}
