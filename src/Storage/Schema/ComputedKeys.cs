namespace Picodata.Storage;

/// <summary>How the catalog marks the keys that SQL computes. Storage holds them as plain indexes over hidden fields.</summary>
public static class ComputedKeys
{
    /// <summary>The beginning of the name of a field that holds an expression or the predicate of an index.</summary>
    public const string FieldPrefix = "........index.key.";

    /// <summary>The beginning of the name of an index that the root of a tree of partitions keeps for some of its leaves.</summary>
    public const string PartitionIndexPrefix = "........partition.index.";

    /// <summary>False for an expression index and for a partial one: a foreign key refers to plain columns of all rows.</summary>
    internal static bool CanBeReferred(SpaceDef space, IndexDef index)
    {
        for (int i = 0; i < index.Parts.Count; i++)
        {
            int field = index.Parts[i].Field;
            if (field < space.Format.Count && space.Format[field].Name.StartsWith(FieldPrefix, StringComparison.Ordinal))
            {
                return index.Name.StartsWith(PartitionIndexPrefix, StringComparison.Ordinal);
            }
        }

        return true;
    }
}
