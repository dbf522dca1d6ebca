using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The checks and casts of xml.</summary>
internal static class XmlFunctions
{
    public static void Add(FunctionBuilder builder)
    {
        foreach (string suffix in (string[])["", "_content", "_document"])
        {
            builder.Unary("xml_is_well_formed" + suffix, SqlType.Text, SqlType.Bool, text =>
                Datum.Bool(XmlCodec.FindFault(text.AsText, isDocument: suffix == "_document") is null));
        }
    }

    /// <summary>Unlike the text form, the cast keeps the XML declaration.</summary>
    public static IEnumerable<Cast> Casts() =>
        [new(SqlType.Xml, SqlType.Text, CastContext.Assignment, (xml, _) => Datum.Text(xml.As<XmlValue>().Text))];
}
