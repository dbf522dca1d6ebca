using System.Globalization;
using System.Text;

namespace Picodata.Server;

internal enum LdapTls
{
    None,
    Implicit,
    StartTls,
}

/// <summary>The section <c>instance.ldap</c>, checked.</summary>
/// <param name="Address">HOST:PORT.</param>
/// <param name="CaFile">An absolute path; null for the system's certificates.</param>
internal sealed record LdapSettings(string Address, string DnFormat, LdapTls Tls, string? CaFile, TimeSpan Timeout)
{
    private const string Placeholder = "$USER";

    public string Uri => $"{(Tls == LdapTls.Implicit ? "ldaps" : "ldap")}://{Address}";

    /// <summary>Null unless LDAP is enabled. Throws <see cref="ConfigException"/> for settings that cannot work.</summary>
    /// <param name="text">Gives the value of a parameter, or null.</param>
    public static LdapSettings? From(Func<string, string?> text)
    {
        if (text("instance.ldap.enabled") != "true")
        {
            return null;
        }

        string address = Required("connect"), format = Required("dn_format");
        if (format.Split(Placeholder).Length != 2)
        {
            throw Invalid("dn_format", $"{Placeholder} exactly once, as in uid={Placeholder},ou=people,dc=example,dc=org");
        }

        double seconds = double.Parse(Required("timeout"), CultureInfo.InvariantCulture);
        if (seconds is not (> 0 and <= 50))
        {
            throw Invalid("timeout", "more than 0 and at most 50 seconds");
        }

        LdapTls method = Required("tls.method") switch
        {
            "implicit" => LdapTls.Implicit,
            "start_tls" => LdapTls.StartTls,
            _ => throw Invalid("tls.method", "implicit or start_tls"),
        };
        string? authority = text("instance.ldap.tls.ca_file") is { } file ? Path.GetFullPath(file) : null;
        bool hasTls = text("instance.ldap.tls.enabled") == "true";
        return new LdapSettings(address, format, hasTls ? method : LdapTls.None, hasTls ? authority : null, TimeSpan.FromSeconds(seconds));

        string Required(string key) =>
            text($"instance.ldap.{key}") ?? throw new ConfigException($"`instance.ldap.{key}` is required when LDAP is enabled");

        ConfigException Invalid(string key, string expected) =>
            new($"invalid value '{Required(key)}' for `instance.ldap.{key}`: expected {expected}");
    }

    /// <summary>The name to bind as. The user's name is escaped (RFC 4514, section 2.4), so it cannot select another entry.</summary>
    public string DnOf(string user)
    {
        var escaped = new StringBuilder();
        for (int i = 0; i < user.Length; i++)
        {
            char next = user[i];
            bool isSpecial = next < ' ' || "\"#+,;<=>\\".Contains(next) || (next == ' ' && (i == 0 || i == user.Length - 1));
            escaped.Append(isSpecial ? $"\\{(int)next:X2}" : next);
        }

        return DnFormat.Replace(Placeholder, escaped.ToString(), StringComparison.Ordinal);
    }
}
