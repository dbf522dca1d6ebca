using System.Runtime.InteropServices;
using System.Text;

namespace Picodata.Server;

/// <summary>
/// Sets the process-wide defaults of OpenLDAP's library, which every later connection copies. System.DirectoryServices.Protocols has no
/// options for a CA file or for a time limit on a bind, and would obey <c>TLS_REQCERT never</c> in the system's ldap.conf.
/// </summary>
internal sealed unsafe class OpenLdapDefaults
{
    /// <summary>In the order in which System.DirectoryServices.Protocols tries them, so that both use the same library.</summary>
    public static readonly string[] LibraryNames = ["libldap.so.2", "libldap-2.6.so.0", "libldap-2.5.so.0", "libldap-2.4.so.2"];

    private const int Demand = 2, Tls12 = 0x0303;

    private readonly delegate* unmanaged<nint, int, void*, int> setOption;

    private OpenLdapDefaults(nint library) =>
        setOption = (delegate* unmanaged<nint, int, void*, int>)NativeLibrary.GetExport(library, "ldap_set_option");

    /// <summary>The numbers are those of ldap.h.</summary>
    private enum Option
    {
        Timeout = 0x5002,
        NetworkTimeout = 0x5005,
        Uri = 0x5006,
        CaFile = 0x6002,
        CaDirectory = 0x6003,
        RequireCertificate = 0x6006,
        LowestTlsVersion = 0x6007,
        NewTlsContext = 0x600f,
        KeepAliveIdle = 0x6300,
        KeepAliveProbes = 0x6301,
        KeepAliveInterval = 0x6302,
    }

    /// <summary>Null if none of the libraries is installed.</summary>
    public static OpenLdapDefaults? Load(IEnumerable<string> names) =>
        names.Select(name => NativeLibrary.TryLoad(name, out nint library) ? library : 0).FirstOrDefault(library => library != 0)
            is not 0 and var found ? new OpenLdapDefaults(found) : null;

    /// <summary>Throws <see cref="ConfigException"/> if the library refuses a setting.</summary>
    public void Apply(LdapSettings settings)
    {
        int seconds = (int)Math.Ceiling(settings.Timeout.TotalSeconds);

        // StartTLS is sent before System.DirectoryServices.Protocols gives the connection its address.
        Set(Option.Uri, settings.Uri);
        SetSeconds(Option.Timeout, seconds);

        // With a network timeout, OpenLDAP 2.5 spins on a TLS handshake that gets no answer. Keep-alive detects a lost machine instead.
        SetSeconds(Option.NetworkTimeout, -1);
        Set(Option.KeepAliveIdle, seconds);
        Set(Option.KeepAliveInterval, seconds);
        Set(Option.KeepAliveProbes, 2);
        if (settings.Tls == LdapTls.None)
        {
            return;
        }

        Set(Option.RequireCertificate, Demand);
        Set(Option.LowestTlsVersion, Tls12);
        if (settings.CaFile is { } file)
        {
            Set(Option.CaFile, file);
            Set(Option.CaDirectory, (void*)null);
        }

        // The argument 0 asks for a client's context. Creating it reads the certificates.
        Set(Option.NewTlsContext, 0);
    }

    private void SetSeconds(Option option, int seconds)
    {
        nint* timeval = stackalloc nint[] { seconds, 0 };
        Set(option, timeval);
    }

    private void Set(Option option, int value) => Set(option, &value);

    private void Set(Option option, string value)
    {
        fixed (byte* text = Encoding.UTF8.GetBytes(value + '\0'))
        {
            Set(option, text);
        }
    }

    private void Set(Option option, void* value)
    {
        if (setOption(0, (int)option, value) is not 0 and var code)
        {
            throw new ConfigException($"OpenLDAP's library cannot use `instance.ldap`: its option {option} failed with code {code}");
        }
    }
}
