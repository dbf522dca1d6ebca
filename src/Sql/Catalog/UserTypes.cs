using System.Globalization;
using Picodata.Core;

namespace Picodata.Sql;

/// <summary>The users' types of one catalog. Immutable. When one of them changes, all are rebuilt: they refer to each other.</summary>
internal sealed class UserTypes
{
    public static readonly UserTypes None = new([], new Namespaces());

    private readonly List<byte[]> tuples;
    private readonly Namespaces namespaces;
    private readonly Dictionary<uint, TypeRow> rows;
    private readonly Dictionary<(uint Schema, string Name), UserType> byName = [];
    private readonly Dictionary<uint, SqlType> byOid = [];
    private readonly Dictionary<string, SqlType> byStoredName = SqlType.All.ToDictionary(type => type.Name, StringComparer.Ordinal);

    private UserTypes(List<byte[]> tuples, Namespaces namespaces)
    {
        this.tuples = tuples;
        this.namespaces = namespaces;
        rows = tuples.Select(tuple => TypeRow.Read(tuple)).ToDictionary(row => TypeRow.OidOf(row.Id));
        All = [.. rows.Values.OrderBy(row => row.Id).Select(Make)];
    }

    /// <summary>Those of all databases, in the order in which they were made.</summary>
    public IReadOnlyList<UserType> All { get; }

    /// <summary>These and the built-in types, arrays included, by <see cref="SqlType.StoredName"/>.</summary>
    public IReadOnlyDictionary<string, SqlType> ByStoredName => byStoredName;

    /// <summary>The types of these rows; <paramref name="former"/> when they are those.</summary>
    public static UserTypes Of(List<byte[]> tuples, Namespaces namespaces, UserTypes former) =>
        former.Has(tuples) && former.All.All(type => type.Schema == SchemaOf(type.Row, namespaces)) ? former : new UserTypes(tuples, namespaces);

    /// <summary>True when both have the same definitions.</summary>
    public bool IsSameAs(UserTypes other) => ReferenceEquals(this, other) || Has(other.tuples);

    public UserType? Find(uint schemaOid, string name) => byName.GetValueOrDefault((schemaOid, name));

    /// <summary>One of these, a built-in type, or an array of either; null when there is none.</summary>
    public SqlType? Find(uint oid) => SqlType.ByOid(oid) ?? byOid.GetValueOrDefault(oid);

    private static string SchemaOf(TypeRow row, Namespaces namespaces) => (namespaces.FindSchema(row.SchemaOid) ?? SchemaDef.Public).Name;

    private bool Has(List<byte[]> others) => tuples.Count == others.Count && tuples.Zip(others).All(pair => pair.First.AsSpan().SequenceEqual(pair.Second));

    private UserType Make(TypeRow row)
    {
        if (byOid.TryGetValue(TypeRow.OidOf(row.Id), out SqlType? known))
        {
            return (UserType)known.Definition!;
        }

        string schema = SchemaOf(row, namespaces);
        UserType made = row.Kind switch
        {
            TypeKind.Enum => new EnumType(row, schema),
            TypeKind.Domain => new DomainType(row, schema, Stored(row.Base)),
            TypeKind.Range => new RangeType(row, schema, Stored(row.Base)),
            _ => new CompositeType(row, schema, Stored),
        };
        byName[(row.SchemaOid, row.Name)] = made;
        foreach (UserType one in made.WithCompanions)
        {
            // a restore may bring a multirange whose name another type has by now, and that type keeps the name
            byName.TryAdd((row.SchemaOid, one.Name), one);
            foreach (SqlType type in (SqlType[])[one.Type, SqlType.ArrayOf(one.Type)])
            {
                byOid[type.Oid] = byStoredName[type.StoredName] = type;
            }
        }

        return made;
    }

    /// <summary>An attribute may be of a younger type than its own, which is then made first.</summary>
    private SqlType Stored(string name)
    {
        StackGuard.Check();
        if (name.StartsWith('#') && rows.TryGetValue(uint.Parse(name.AsSpan(1), CultureInfo.InvariantCulture) & ~3u, out TypeRow? row))
        {
            Make(row);
        }

        return byStoredName.GetValueOrDefault(name) ?? DroppedType.Instance.Type;
    }
}
