namespace Picodata.Sql.Types;

/// <summary>Session settings as SQL functions reach them; implemented by the session.</summary>
public interface ISettingsAccess
{
    /// <summary>Value of a setting as SHOW prints it, or null when there is no such setting.</summary>
    string? Get(string name);

    /// <summary>SET or SET LOCAL, of null to the default; 42704 for unknown names, 22023 for bad values.</summary>
    void Set(string name, string? value, bool isLocal);
}
