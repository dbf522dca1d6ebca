using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// Members of a cluster are exchanged one by one: an older program would not keep what it does not know, and it may be the next primary. So what hangs on new kinds of rows can be asked for when all
/// members know them.
/// </summary>
public static class MemberVersions
{
    /// <summary>The first version that keeps attributes of users, and policies of tables.</summary>
    private static readonly Version Needed = new(0, 2, 0);

    /// <summary>The first version that archives every replicaset, loads stored rows and settles a lost replicaset.</summary>
    public static Version WithClusterRestores { get; } = new(0, 3, 0);

    /// <summary>An older member would fire a partition's copy of a trigger beside its origin.</summary>
    public static Version WithTriggerCopies { get; } = new(0, 3, 0);

    /// <summary>0A000 while a member does not know the type of one of the columns.</summary>
    internal static void RequireTypes(Transaction transaction, IEnumerable<ColumnDef> columns)
    {
        if (columns.Select(column => column.Type.Element ?? column.Type).FirstOrDefault(IsAdded) is { } added)
        {
            Require(transaction, $"a column of type {added.DisplayName}");
        }
    }

    private static bool IsAdded(SqlType type) =>
        !type.IsUserDefined && (type.Kind == DatumKind.Custom || type == SqlType.RefCursor || type.IsObjectReference) && type.Name is not ("jsonb" or "regclass" or "regtype" or "regproc" or "regnamespace");

    /// <summary>0A000 while a member could not read the value as the codec stores it.</summary>
    internal static void RequireForm(Transaction transaction, Types.ColumnCodec codec, in Datum value)
    {
        if (codec is Types.ArrayColumn array && array.StoresBounds(value))
        {
            Require(transaction, "storing an array whose first subscript is not 1");
        }

        if (Types.StoredInfinities.AreIn(value))
        {
            Require(transaction, "storing a numeric that is NaN or infinite");
        }
    }

    /// <summary>0A000 while a member runs an older version.</summary>
    /// <param name="what">As the statement calls it: <c>VALID UNTIL</c>.</param>
    /// <param name="needed">Null for 0.2.0.</param>
    public static void Require(Transaction transaction, string what, Version? needed = null)
    {
        needed ??= Needed;
        if (FindOlder(transaction, needed) is var (name, version))
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"{what} needs all instances to run version {needed} or later: \"{name}\" runs {version}",
                hint: "upgrade the other instances first");
        }
    }

    /// <summary>False while a member runs an older version.</summary>
    internal static bool AreCurrent(Transaction transaction) => FindOlder(transaction, Needed) is null;

    /// <summary>False while a member runs a version before <paramref name="needed"/>.</summary>
    internal static bool AreAtLeast(Transaction transaction, Version needed) => FindOlder(transaction, needed) is null;

    /// <summary>The same, by the versions that the members have said.</summary>
    public static bool AreCurrent(IEnumerable<string> versions) => AreAtLeast(Needed, versions);

    /// <summary>False while a member runs a version before <paramref name="needed"/>.</summary>
    public static bool AreAtLeast(Version needed, IEnumerable<string> versions) => !versions.Any(version => IsOlder(version, needed));

    private static bool IsOlder(string version, Version needed) => Version.TryParse(version.Split('-')[0], out Version? runs) && runs < needed;

    private static (string Name, string Version)? FindOlder(Transaction transaction, Version needed)
    {
        (string, string)? older = null;
        int nameAt = PicoSystemTables.Instance.Ordinal("name"), versionAt = PicoSystemTables.Instance.Ordinal("picodata_version"), stateAt = PicoSystemTables.Instance.Ordinal("target_state");
        SystemRows.ForEach(transaction, PicoSystemTables.Instance, tuple =>
        {
            (string name, string version, bool isExpelled) = ("", "", false);
            var row = new MsgPackReader(tuple);
            int fields = row.ReadArrayHead();
            for (int field = 0; field < fields; field++)
            {
                if (field == nameAt)
                {
                    name = row.ReadString();
                }
                else if (field == versionAt)
                {
                    version = row.ReadString();
                }
                else if (field == stateAt)
                {
                    int parts = row.ReadArrayHead();
                    isExpelled = row.ReadString() == "Expelled";
                    for (int part = 1; part < parts; part++)
                    {
                        row.Skip();
                    }
                }
                else
                {
                    row.Skip();
                }
            }

            if (!isExpelled && IsOlder(version, needed))
            {
                older ??= (name, version);
            }
        });
        return older;
    }
}
