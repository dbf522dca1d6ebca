using Cronos;

namespace Picodata.Server;

/// <summary>
/// The times that a schedule names, in UTC, as cron has them: when day of month and day of week are both restricted, either of them matches; a field that begins with <c>*</c> restricts nothing.
/// </summary>
internal sealed class BackupSlots
{
    private const int FieldsWithSeconds = 6, FieldsOfCron = 5;

    /// <summary>Each gives some of the times.</summary>
    private readonly CronExpression[] parts;

    private BackupSlots(CronExpression[] parts) => this.parts = parts;

    /// <summary>Null for what is no schedule. Five fields as in a crontab, or six that begin with seconds.</summary>
    public static BackupSlots? Parse(string text)
    {
        string[] fields = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        CronFormat format = fields.Length == FieldsWithSeconds ? CronFormat.IncludeSeconds : CronFormat.Standard;
        int month = fields.Length - 3, week = fields.Length - 1;
        string[] alternatives = fields.Length is FieldsOfCron or FieldsWithSeconds && IsRestricted(fields[month]) && IsRestricted(fields[week]) ? [Without(week), Without(month)] : [text];
        var found = new List<CronExpression>();
        foreach (string alternative in alternatives)
        {
            if (!CronExpression.TryParse(alternative, format, out CronExpression? part))
            {
                return null;
            }

            found.Add(part);
        }

        return new BackupSlots([.. found]);

        string Without(int field) => string.Join(' ', fields.Select((value, i) => i == field ? "*" : value));
    }

    /// <summary>The first time behind a moment; null when there is none.</summary>
    public DateTimeOffset? After(DateTimeOffset moment) => parts.Select(part => part.GetNextOccurrence(moment, TimeZoneInfo.Utc)).Min();

    private static bool IsRestricted(string field) => field[0] is not ('*' or '?');
}
