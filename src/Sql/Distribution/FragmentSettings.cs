using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// The settings that change the result of a function which may run in a fragment. They travel in a comment before the fragment's text,
/// so they are a part of the key of its plan, and a member of version 0.2.0 can still read the text.
/// </summary>
internal static class FragmentSettings
{
    private const string Start = "/*settings ", End = "*/";

    /// <summary>The text as it is, when the settings have their default effect.</summary>
    /// <param name="usesTimeZone">Other fragments must also run at a place that does not know the zone.</param>
    public static string Attach(string sql, TypeContext types, bool usesTimeZone)
    {
        string zone = usesTimeZone && types.TimeZone != SessionTimeZone.Utc ? " " + Uri.EscapeDataString(types.TimeZone.Name) : "";
        (double similarity, double word, double strictWord) = types.TrigramThresholds;
        return types is { ExtraFloatDigits: > 0, ByteaOutput: ByteaOutput.Hex } && types.TrigramThresholds == TrigramThresholds.Default
            && zone == ""
            ? sql
            : string.Create(
                CultureInfo.InvariantCulture,
                $"{Start}{types.ExtraFloatDigits} {types.ByteaOutput} {similarity} {word} {strictWord}{zone}{End}{sql}");
    }

    public static TypeContext Of(string sql)
    {
        if (!sql.StartsWith(Start, StringComparison.Ordinal))
        {
            return new TypeContext();
        }

        string[] values = sql[Start.Length..sql.IndexOf(End, StringComparison.Ordinal)].Split(' ');
        return new TypeContext
        {
            ExtraFloatDigits = int.Parse(values[0], CultureInfo.InvariantCulture),
            ByteaOutput = Enum.Parse<ByteaOutput>(values[1]),
            TrigramThresholds = new TrigramThresholds(Number(2), Number(3), Number(4)),
            TimeZone = values.Length > 5 ? ZoneOf(Uri.UnescapeDataString(values[5])) : SessionTimeZone.Utc,
        };

        double Number(int at) => double.Parse(values[at], CultureInfo.InvariantCulture);
    }

    /// <summary>The session's instance has accepted the name, so only this machine's tz database can be at fault.</summary>
    private static SessionTimeZone ZoneOf(string name) => SessionTimeZone.TryFind(name, isSetting: true) ?? throw new DbException(
        SqlStates.InvalidParameterValue, $"time zone \"{name}\" is not known to an instance that holds rows of the query",
        hint: "install the same version of tzdata on all machines of the cluster, and restart the instances");
}
