using System.Text;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>Small functions that the queries of pg_dump use.</summary>
internal static class DumpFunctions
{
    /// <summary>A name is this many bytes, filled up with zeros.</summary>
    private const int NameLength = 64;

    public static void Register()
    {
        AddSet("pg_options_to_table", [SqlType.ArrayOf(SqlType.Text)], [("option_name", SqlType.Text), ("option_value", SqlType.Text)], (arguments, _) => Options(arguments[0].AsArray));

        // what a subscript of a name is bound to
        Add("name_byte", SqlType.InternalChar, [SqlType.NameType, SqlType.Int8], (arguments, _) => arguments[1].AsInt is >= 0 and < NameLength and var at
            ? InternalCharCodec.Of(Encoding.UTF8.GetBytes(arguments[0].AsText).ElementAtOrDefault((int)at))
            : Datum.Null, Volatility.Immutable);
    }

    private static IEnumerable<Datum[]> Options(DatumArray options) => options.Elements.ToArray().Where(option => !option.IsNull)
        .Select(option => option.AsText.Split('=', 2))
        .Select(parts => (Datum[])[Datum.Text(parts[0]), TextOrNull(parts.ElementAtOrDefault(1))]);
}
