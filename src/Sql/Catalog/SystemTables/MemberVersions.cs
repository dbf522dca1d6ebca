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
    /// <summary>0A000 while a member does not know the type of one of the columns.</summary>
    internal static void RequireTypes(Transaction transaction, IEnumerable<ColumnDef> columns)
    {
        foreach (SqlType added in columns.Select(column => column.Type.Element ?? column.Type).Where(IsAdded).Distinct())
        {
            ClusterFeature feature = added.ComesLast ? ClusterFeature.LaterTypes : ClusterFeature.AddedTypes;
            Require(transaction, feature with { Name = $"a column of type {added.DisplayName}" });
        }
    }

    /// <summary>0A000 while a member does not know a type that a function or another type is to use.</summary>
    internal static void RequireType(Transaction transaction, SqlType type)
    {
        if (type.ComesLast)
        {
            Require(transaction, ClusterFeature.LaterTypes with { Name = $"type {type.DisplayName}" });
        }
    }

    private static bool IsAdded(SqlType type) =>
        !type.IsUserDefined && (type.ComesLast || type.Kind == DatumKind.Custom || type == SqlType.RefCursor || type.IsObjectReference) && type.Name is not ("jsonb" or "regclass" or "regtype" or "regproc" or "regnamespace");

    /// <summary>0A000 while a member could not read the value as the codec stores it.</summary>
    internal static void RequireForm(Transaction transaction, Types.ColumnCodec codec, in Datum value)
    {
        if (codec is Types.ArrayColumn array && array.StoresBounds(value))
        {
            Require(transaction, ClusterFeature.ArrayBounds);
        }

        if (Types.StoredInfinities.AreIn(value))
        {
            Require(transaction, ClusterFeature.NumericInfinities);
        }
    }

    /// <summary>0A000 while a member does not know the feature.</summary>
    public static void Require(Transaction transaction, ClusterFeature feature)
    {
        if (FindOlder(transaction, feature.Since) is var (name, version))
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"{feature.Name} needs all instances to run version {feature.Since} or later: \"{name}\" runs {version}",
                hint: "upgrade the other instances first");
        }
    }

    /// <summary>True when all members know the feature.</summary>
    internal static bool Know(Transaction transaction, ClusterFeature feature) => FindOlder(transaction, feature.Since) is null;

    /// <summary>The same, by the versions that the members have reported.</summary>
    public static bool Know(IEnumerable<string> versions, ClusterFeature feature) => !versions.Any(version => IsOlder(version, feature.Since));

    private static bool IsOlder(string version, Version needed) => Version.TryParse(version.Split('-')[0], out Version? runs) && runs < needed;

    private static (string Name, string Version)? FindOlder(Transaction transaction, Version needed)
    {
        (string, string)? older = null;
        int nameAt = PicoSystemTables.Instance.Ordinal("name"), versionAt = PicoSystemTables.Instance.Ordinal("picodata_version"), stateAt = PicoSystemTables.Instance.Ordinal("current_state");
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
