using System.Text;
using System.Text.RegularExpressions;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Types;

/// <summary>
/// An order of texts, by its name in PostgreSQL. ICU serves both its own names (<c>ru-RU-x-icu</c>) and those of the C library
/// (<c>ru_RU.utf8</c>). The name says everything, so the catalog stores only that.
/// </summary>
/// <param name="Locale">The language tag for ICU; null for the order of code points.</param>
public sealed partial record Collation(string Name, string? Locale)
{
    private const string IcuSuffix = "-x-icu", Utf8Suffix = ".utf8";

    /// <summary>Stands for the database's collation.</summary>
    public static Collation Default { get; } = new("default", null);

    public static Collation C { get; } = new("C", null);

    /// <summary>Those that exist without ICU.</summary>
    public static IReadOnlyList<Collation> Basic { get; } = [Default, C, new("POSIX", null), new("ucs_basic", null), new("C.utf8", null)];

    public bool HasIcuName => Name.EndsWith(IcuSuffix, StringComparison.Ordinal);

    /// <summary>False if this instance cannot compare by it.</summary>
    public bool IsInstalled => Locale is null || Collator.Find(Locale) is not null;

    /// <summary>It follows from the name, so it is the same on every instance.</summary>
    public uint Oid => Name switch
    {
        "default" => 100,
        "C" => 950,
        "POSIX" => 951,
        _ => 0xF000_0000 | (Encoding.UTF8.GetBytes(Name).Aggregate(2166136261u, (hash, next) => (hash ^ next) * 16777619) >> 4),
    };

    /// <summary>All that this instance can compare by.</summary>
    public static IEnumerable<Collation> Installed => Basic.Concat(
        (IcuLibrary.Installed?.Locales.Order(StringComparer.Ordinal) ?? Enumerable.Empty<string>())
        .SelectMany(tag => new[] { tag + IcuSuffix, tag.Replace('-', '_'), tag.Replace('-', '_') + Utf8Suffix })
        .Concat(IcuLibrary.Installed is null ? [] : ["unicode"]).Select(Find).OfType<Collation>());

    /// <summary>Null for a name of no known form. It does not ask whether ICU has the language.</summary>
    public static Collation? Find(string name)
    {
        name = Utf8Ending().Replace(name, Utf8Suffix);
        return Basic.FirstOrDefault(basic => basic.Name == name)
            ?? (name == "unicode" ? new Collation(name, "und")
                : IcuName().IsMatch(name) ? new Collation(name, name[..^IcuSuffix.Length])
                : LibcName().IsMatch(name) ? new Collation(name, name.Split('.')[0].Replace('_', '-'))
                : null);
    }

    /// <summary>The collation of ICU_LOCALE.</summary>
    public static Collation? OfIcuLocale(string locale) => Find(locale.Split('.')[0].Replace('_', '-') + IcuSuffix);

    /// <summary>The error for a collation that is not <see cref="IsInstalled"/>.</summary>
    public static DbException NotInstalled(string locale, int position = 0) => IcuLibrary.Installed is { } library
        ? new(SqlStates.UndefinedObject, $"ICU {library.Version} has no collation for \"{locale}\"", position: position,
            hint: "SELECT collname FROM pg_collation lists the collations")
        : new(SqlStates.FeatureNotSupported, $"the collation for \"{locale}\" needs ICU, which is not installed here", position: position,
            hint: "install the library libicui18n (package libicu) and restart the instance, or write COLLATE \"C\"");

    [GeneratedRegex(@"\.(?i:utf-?8)$")]
    private static partial Regex Utf8Ending();

    [GeneratedRegex("^[a-z]{2,3}(-[A-Z][a-z]{3})?(-([A-Z]{2}|[0-9]{3}))?-x-icu$")]
    private static partial Regex IcuName();

    [GeneratedRegex(@"^[a-z]{2,3}_[A-Z]{2}(\.utf8)?$")]
    private static partial Regex LibcName();
}
