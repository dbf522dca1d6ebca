using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

public sealed class DirectoryConfigTests : IDisposable
{
    private const string Memory = "instance.memtx.memory=333M";
    private const long Configured = 333 << 20;

    private static readonly long Default = MemoryBudget.Divide(MachineMemory.Own.Limit, long.MaxValue, rows: null, clients: null).Rows;

    private readonly string root = Directory.CreateTempSubdirectory("pico-directory-config-").FullName;
    private IReadOnlyList<string> warnings = [];

    public void Dispose() => Directory.Delete(root, recursive: true);

    [Fact]
    public void A_setting_that_is_removed_from_the_original_does_not_stick()
    {
        Start("original", Memory);
        Assert.Equal(Default, Start("original").MemtxMemory);
        Assert.Equal(Default, Start(Copy("original", "copy")).MemtxMemory);
    }

    [Fact]
    public void A_copy_keeps_what_it_inherited_until_the_setting_is_given_explicitly()
    {
        Start("original", Memory);
        Assert.Equal(Configured, Start(Copy("original", "copy")).MemtxMemory);
        Assert.Equal(Configured, Start("copy").MemtxMemory);
        Assert.Equal(Configured, Start(Copy("copy", "second")).MemtxMemory);
        Assert.Equal(100 << 20, Start("copy", "instance.memtx.memory=100M").MemtxMemory);
        Assert.Equal(Default, Start("copy").MemtxMemory);
    }

    [Fact]
    public void A_copy_uses_no_address_or_place_of_the_original()
    {
        string[] own =
        [
            "instance.backup_dir=/far/backup", "instance.archive_dir=s3://far/archive", "instance.admin_socket=/far/admin.sock",
            "instance.log.destination=/far/log", "instance.audit=file:/far/audit", "instance.traces.endpoint=http://far:4318",
            "instance.peer=far:1", "instance.iproto.listen=far:2", "instance.iproto.advertise=far:3", "instance.pgproto.listen=far:4",
            "instance.pgproto.advertise=far:5", "instance.http.listen=far:6", "instance.http.advertise=far:7", "instance.name=far",
        ];
        Start("original", own);
        InstanceConfig copy = Start(Copy("original", "copy"));
        Assert.DoesNotContain(copy.Values, value => value.Text.Contains("far", StringComparison.Ordinal));
        Assert.Equal(At("copy"), copy.InstanceDir);
        Assert.Contains("instance.archive_dir=s3://far/archive", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Certificates_inside_the_directory_are_taken_from_the_copy()
    {
        const string Tls = "instance.pgproto.tls";
        Start("original", $"{Tls}.enabled=true", $"{Tls}.cert_file={At("original/tls/a.crt")}", $"{Tls}.key_file={At("original-a.key")}");
        Start(Copy("original", "copy"));
        InstanceConfig second = Start(Copy("copy", "second"));
        Assert.Equal((true, At("second/tls/a.crt"), At("original-a.key")),
            (second.TlsEnabled, second.TlsCertificateFile, second.TlsKeyFile));
    }

    [Fact]
    public void An_address_opens_a_port_that_the_original_had_closed()
    {
        Start("original", "instance.http.enabled=false");
        Assert.False(Start(Copy("original", "closed")).HttpEnabled);
        Assert.True(Start(Copy("original", "open"), "instance.http.listen=127.0.0.1:1").HttpEnabled);
    }

    [Fact]
    public void Commands_are_not_recorded()
    {
        Start("original", "instance.audit='pipe:send --token s3cret'", "instance.log.destination='| send s3cret'");
        string text = File.ReadAllText(At($"original/{DirectoryConfig.EffectiveName}"));
        Assert.DoesNotContain("s3cret", text, StringComparison.Ordinal);
        Assert.Contains("instance.audit is a command", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("instance: {memtx: [")]
    [InlineData("instance: {memtx: {memory: much}}")]
    public void A_damaged_file_is_refused_by_its_name(string text)
    {
        Directory.CreateDirectory(At("copy"));
        File.WriteAllText(At($"copy/{DirectoryConfig.EffectiveName}"), text);
        Assert.Contains(
            DirectoryConfig.EffectiveName, Assert.Throws<ConfigException>(() => Start("copy")).Message, StringComparison.Ordinal);
    }

    private string At(string name) => Path.Combine(root, name);

    private InstanceConfig Start(string name, params string[] items)
    {
        Directory.CreateDirectory(At(name));
        var loader = new ConfigLoader { Inherit = directory => new DirectoryConfig(new RealFileSystem(), directory).Read() };
        InstanceConfig config = loader.Load(
            new Dictionary<string, string> { ["instance.instance_dir"] = At(name) }, null, items, _ => null, root);
        new DirectoryConfig(new RealFileSystem(), config.InstanceDir).Write(config);
        warnings = loader.Warnings;
        return config;
    }

    private string Copy(string from, string to)
    {
        Directory.CreateDirectory(At(to));
        foreach (string file in Directory.GetFiles(At(from)))
        {
            File.Copy(file, Path.Combine(At(to), Path.GetFileName(file)));
        }

        return to;
    }
}
