using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>
/// The primary keys of the rows that were updated or deleted while one statement ran. The statement reads by its view, which does not
/// show these changes.
/// </summary>
internal sealed class ChangedKeys(StatementMemory memory)
{
    private const int EntryBytes = 48;

    private Dictionary<uint, FoundKeys>? own, inside;

    public SuccessorRows Successors { get; } = new();

    /// <summary>Begins or ends the record of the statement's own changes. It needs one when several of its parts may reach a row.</summary>
    public void RecordOwn(bool records) => own = records ? [] : null;

    public void AddOwn(uint spaceId, ReadOnlySpan<byte> primaryKey)
    {
        if (own is not null)
        {
            Add(own, spaceId, primaryKey);
        }
    }

    public bool HasOwn(uint spaceId, ReadOnlySpan<byte> primaryKey) => Contains(own, spaceId, primaryKey);

    /// <summary>Records a change by a function or trigger that the statement has called.</summary>
    public void AddInside(uint spaceId, ReadOnlySpan<byte> primaryKey) => Add(inside ??= [], spaceId, primaryKey);

    public bool HasInside(uint spaceId, ReadOnlySpan<byte> primaryKey) => Contains(inside, spaceId, primaryKey);

    public void ForgetInside() => inside = null;

    private static bool Contains(Dictionary<uint, FoundKeys>? tables, uint spaceId, ReadOnlySpan<byte> primaryKey) =>
        tables?.GetValueOrDefault(spaceId)?.Contains(primaryKey.ToArray()) == true;

    private void Add(Dictionary<uint, FoundKeys> tables, uint spaceId, ReadOnlySpan<byte> primaryKey)
    {
        if (!tables.TryGetValue(spaceId, out FoundKeys? keys))
        {
            tables.Add(spaceId, keys = new FoundKeys(unique: true));
        }

        memory.Charge(keys.Add(primaryKey.ToArray()) ? EntryBytes + primaryKey.Length : 0);
    }
}
