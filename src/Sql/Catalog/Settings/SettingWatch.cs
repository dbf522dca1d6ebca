namespace Picodata.Sql;

/// <summary>
/// Tells the keeper of a derived value when the settings that it depends on have changed. A SET LOCAL of any other setting then costs
/// that keeper nothing. Used by one thread at a time.
/// </summary>
internal sealed class SettingWatch(string[] names)
{
    /// <summary>The keeper sets this when it has derived its value. A change of one of the settings clears it.</summary>
    public bool IsCurrent { get; set; }

    public void NoteChange(string name)
    {
        foreach (string watched in names)
        {
            IsCurrent &= !watched.Equals(name, StringComparison.OrdinalIgnoreCase);
        }
    }
}
