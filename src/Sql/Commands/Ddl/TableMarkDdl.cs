using System.Collections.Immutable;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>Stores CLUSTER ON and REPLICA IDENTITY (<see cref="TableMarks"/>).</summary>
internal static class TableMarkDdl
{
    /// <summary>Nothing is kept while a member runs an older version, or when the table has no such index.</summary>
    public static void Put(DdlContext context, TableDef table, MarkAction mark)
    {
        TableIndex? named = table.AllIndexes.FirstOrDefault(index => index.Name == mark.Index);
        if (!context.MembersKnow(ClusterFeature.TableMarks) || (named is null && mark.Index is not null))
        {
            return;
        }

        TableExtras extras = context.State.ExtrasOf(table.SpaceId);
        ImmutableSortedDictionary<uint, IndexOptions> indexes = extras.Indexes;
        foreach (TableIndex index in table.AllIndexes)
        {
            bool isNamed = ReferenceEquals(index, named);
            IndexOptions marked = mark.ReplicaIdentity is null
                ? index.Options with { IsClustered = isNamed }
                : index.Options with { IsReplicaIdentity = isNamed };
            indexes = marked == index.Options ? indexes : indexes.SetItem(index.Storage.Id, marked);
        }

        context.PutExtras(
            table.SpaceId, extras with { Indexes = indexes, ReplicaIdentity = mark.ReplicaIdentity ?? extras.ReplicaIdentity });
    }
}
