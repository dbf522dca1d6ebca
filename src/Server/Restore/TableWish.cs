namespace Picodata.Server;

/// <summary>A table in the plan of a restore, and the name that it gets. Both are names in the files.</summary>
internal sealed record TableWish(string Name, string As)
{
    /// <summary>Its name in the session's temporary schema while it is being loaded.</summary>
    public string Working => "restoring_" + (TableName.Parse(As)?.Name ?? As);
}
