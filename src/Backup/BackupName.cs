using System.Globalization;

namespace Picodata.Backup;

/// <summary>Names of backups: <c>YYYYMMDDThhmmss</c>, UTC. In the order of the names is in the order of time.</summary>
public static class BackupName
{
    private const string Form = "yyyyMMdd'T'HHmmss";

    /// <param name="second">Since 1970.</param>
    public static string Of(long second) => DateTimeOffset.FromUnixTimeSeconds(second).ToString(Form, CultureInfo.InvariantCulture);

    public static bool IsName(string text) => TimeOf(text) is not null;

    /// <summary>Null for what is no name.</summary>
    public static DateTimeOffset? TimeOf(string text) =>
        DateTimeOffset.TryParseExact(text, Form, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time) ? time : null;
}
