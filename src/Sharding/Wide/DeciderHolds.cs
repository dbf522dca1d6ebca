namespace Picodata.Sharding;

/// <summary>The holds that one view has asked deciders for: they decide nothing while these stand. Used by one thread at a time.</summary>
internal sealed class DeciderHolds(PartWire wire)
{
    /// <summary>The blocks that were open, by their deciders.</summary>
    private readonly List<IGrouping<string, Guid>> open = [];

    public string Name { get; } = wire.NameHold();

    public void Add(IEnumerable<PreparedPart> parts) => open.AddRange(parts.GroupBy(part => part.Decider, part => part.Id));

    public bool Has(PreparedPart part) => open.Exists(blocks => blocks.Contains(part.Id));

    /// <summary>Nobody waits for the deciders.</summary>
    public void Release() => open.ForEach(blocks => _ = wire.AskAsync(blocks.Key, Name, TimeSpan.Zero, []));

    /// <summary>Releases them. True when all the blocks are open still, whether or not the time has run out.</summary>
    public async Task<bool> ConfirmAsync()
    {
#if PLANTED_BUGS
        if (PlantedBugs.TrustsOldDeciderHold)
        {
            Release();
            return true;
        }
#endif
        bool?[]?[] answers = await Task.WhenAll(open.Select(blocks => wire.AskAsync(blocks.Key, Name, TimeSpan.Zero, [.. blocks.Select(block => (block, false))]))).ConfigureAwait(false);
        return Array.TrueForAll(answers, outcomes => outcomes is not null && Array.TrueForAll(outcomes, outcome => outcome is null));
    }
}
