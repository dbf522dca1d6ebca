using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>The codecs of a type that the catalog defines. Built-in types have theirs in static tables.</summary>
internal interface IDefinedCodecs
{
    /// <summary>The definition of a type or of an array's elements; null for a built-in type.</summary>
    static IDefinedCodecs? Of(SqlType type) => (IDefinedCodecs?)(type.Element ?? type).Definition;

    /// <param name="type">This type or its array.</param>
    TypeCodec CodecOf(SqlType type);

    /// <param name="type">This type or its array.</param>
    ColumnCodec ColumnOf(SqlType type);
}
