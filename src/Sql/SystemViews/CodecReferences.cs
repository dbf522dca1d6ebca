using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.SystemViews;

/// <summary>Gives <see cref="RegCodec"/> the lookups of <see cref="ObjectReference"/>.</summary>
internal sealed class CodecReferences : IObjectReferences
{
    public uint Get(SqlType type, string text, IObjectNames? names) =>
        ObjectReference.Find(type, text, names) ?? throw ObjectReference.Missing(type, text, names);

    public string? NameOf(SqlType type, uint oid, IObjectNames? names) => ObjectReference.NameOf(type, oid, names);

    [ModuleInitializer]
    [SuppressMessage("Usage", "CA2255", Justification = "Codecs are static, and are used before an engine exists.")]
    internal static void Install() => RegCodec.References = new CodecReferences();
}
