namespace Picodata.Sql.Parsing;

/// <summary>The values that SET gives as lists.</summary>
internal static class SettingLists
{
    public const string SearchPath = "search_path";

    /// <summary>The value of a setting that SET gives as a list. The items of a search path are names, whatever is in them.</summary>
    public static string Join(string setting, IReadOnlyList<string> values) =>
        string.Join(", ", setting == SearchPath ? values.Select(Identifiers.Quote) : values);
}
