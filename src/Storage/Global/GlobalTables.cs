namespace Picodata.Storage;

/// <summary>Tells the users' tables that are <c>DISTRIBUTED GLOBALLY</c>. A table keeps its distribution for life.</summary>
public static class GlobalTables
{
    /// <summary>False until the table's creation is committed. The caller may hold the engine's lock.</summary>
    public static bool IsGlobalTable(this Database database, uint spaceId) => database.Engine.IsGlobalTable(spaceId);

    internal static bool IsGlobalTable(this Engine engine, uint spaceId)
    {
        if (engine.Catalog.Find(spaceId) is not { Def: { IsSystem: false, IsLocal: false, IsTemporary: false } } space
            || spaceId < SystemSpaces.FirstUserSpace)
        {
            return false;
        }

        return space.State.IsGlobalTable ?? Read(engine, space.State);
    }

    private static bool Read(Engine engine, SpaceState table)
    {
        lock (engine.Gate)
        {
            nint row = engine.Schema.Space("_pico_table") is { } tables ? engine.Catalog.FindById(tables.Id, table.Id) : 0;
            table.IsGlobalTable = row == 0 ? null : SystemSpaces.IsGlobalTable(RowArena.Span(row));
            return table.IsGlobalTable == true;
        }
    }
}
