using System.Globalization;

namespace Picodata.Core;

/// <summary>What the catalog knows of a type that is not built in.</summary>
public interface ITypeDefinition
{
    /// <summary>The name in messages: quoted as needed, with its schema unless that is public.</summary>
    string DisplayName { get; }
}

// Types of users. Each catalog has instances of its own, so one from another catalog is found again by its oid.
public sealed partial class SqlType
{
    private SqlType? array;

    /// <summary>Null for built-in types and for all arrays.</summary>
    public ITypeDefinition? Definition { get; private init; }

    /// <summary>True for a type of a user or of a table's rows, and for an array of one.</summary>
    public bool IsUserDefined => (Element ?? this).Definition is not null;

    /// <summary>What stands for the type in the files: the name of a built-in one, else <c>#</c> and the oid, which outlasts a rename.</summary>
    public string StoredName => IsUserDefined ? "#" + Oid.ToString(CultureInfo.InvariantCulture) : Name;

    /// <summary>Makes a type and the array over it.</summary>
    public static SqlType Define(uint oid, uint arrayOid, string name, short length, DatumKind kind, char category, ITypeDefinition definition)
    {
        var type = new SqlType(oid, name, length, kind, category, arrayOid) { Definition = definition };
        type.array = new SqlType(arrayOid, "_" + name, -1, DatumKind.Array, 'A', 0) { Element = type };
        return type;
    }
}
