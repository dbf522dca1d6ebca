using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>Configurations and variables as people save them are read as meant, or refused with place and remedy.</summary>
public sealed class SavedConfigTests : IDisposable
{
    private const string Sample = """
        cluster:
          name: books # склад
          tier:
            default:
              replication_factor: 2
        instance:
          instance_dir: /home/ann/Касса
          audit: file:/home/ann/audit.log
          failure_domain: region=eu,zone=a
          peer: a:1,b:2
          http:
            enabled: false
          log:
            level: warn

        """;

    private readonly string directory = Directory.CreateTempSubdirectory("pico-saved-").FullName;
    private readonly Dictionary<string, string> variables = new() { ["HOME"] = "/home/ann", ["SHOP"] = "Касса" };
    private ConfigLoader loader = new();

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Theory]
    [MemberData(nameof(SavedForms.Utf8), MemberType = typeof(SavedForms))]
    [MemberData(nameof(SavedForms.Wide), MemberType = typeof(SavedForms))]
    [MemberData(nameof(SavedForms.Padded), MemberType = typeof(SavedForms))]
    public void Encodings_and_line_ends_do_not_count(string form) => AssertSample(Load(Sample, form));

    [Theory]
    [InlineData("\n", "  \n")]
    [InlineData("\n", "\n\n")]
    [InlineData("cluster:", "---\n---\ncluster:")]
    [InlineData("warn", "WARN\n---")]
    [InlineData("instance:", "\uFEFFinstance:")]
    [InlineData("false", "False")]
    [InlineData("false", "no")]
    [InlineData("factor: 2", "factor: \"2\"")]
    [InlineData("books", "books\u00A0")]
    [InlineData("/home/ann", "~")]
    [InlineData("/home/ann", "$HOME")]
    [InlineData("Касса", "${SHOP}")]
    [InlineData("file:/home/ann/audit.log", "\"file: /home/ann/audit.log \"")]
    [InlineData("region=eu,zone=a", "region = eu, zone=a,")]
    [InlineData("region=eu,zone=a", "[region=eu, zone=a]")]
    [InlineData("a:1,b:2", "a:1 , b:2,")]
    [InlineData("  log:", "  name: \"\"\n  log:")]
    [InlineData("  log:", "    tls: {enabled: false}\n  wal_dir: ~/Касса/\n  memtx: {dir: .}\n  vinyl: {memory: 128M}\n  ldap: {enabled: false}\n  plugin:\n  log:")]
    public void Other_spellings_mean_the_same(string usual, string typed) => AssertSample(Load(Sample.Replace(usual, typed)));

    [Theory]
    [InlineData("default:\n      replication_factor: 2", "default: 2", "line 4: `cluster.tier.default` is a section")]
    [InlineData("level: warn", "level:warn", "line 14: `instance.log` is a section.*a space after the colon")]
    [InlineData("http:\n    enabled: false", "http: localhost:80", "line 11: .*`listen: ...`")]
    [InlineData("instance:", "---\ninstance:", "line 7: a second document")]
    [InlineData("    level", "\tlevel", "line 14: it is indented with a tab")]
    [InlineData("    level", "\u00A0\u00A0level", "line 14: the line contains a no-break space")]
    [InlineData("level: ", "level:\u00A0", "line 14: the line contains a no-break space")]
    [InlineData("  log:", "  peer: c:3\n  log:", "line 13.*Duplicate key")]
    [InlineData("level", "LEVEL", "in line 14 .did you mean `level`")]
    [InlineData("books", "“books”", "line 2: .*typographic quotes")]
    [InlineData("books", "[a, b]", "line 2: .*expected a single value")]
    [InlineData("factor: 2", "factor: 2,0", "line 5: invalid value '2,0'")]
    [InlineData("b:2", "b:99999", "line 10: .*up to 65535")]
    [InlineData("Касса", "${NOWHERE}", "line 7: .*NOWHERE is not set")]
    [InlineData("/home/ann/Касса", @"C:\data", "line 7: .*a path on this machine")]
    [InlineData("/home/ann/Касса", "~bob/data", "line 7: .*a path on this machine")]
    [InlineData("/home/ann/Касса", "''", "line 7: .*is empty")]
    [InlineData("  log:", "  wal_dir: /mnt/wal\n  log:", "move the files there")]
    [InlineData("  log:", "    tls: {enabled: yes}\n  log:", "HTTPS needs cert_file and key_file")]
    [InlineData("  log:", "  ldap: {enabled: true}\n  log:", "`instance.ldap.connect` is required")]
    [InlineData("  log:", "  ldap: {enabled: true, connect: '127.0.0.1:1', dn_format: 'cn=ann'}\n  log:", "USER exactly once")]
    [InlineData("  log:", "  ldap: {enabled: true, connect: '127.0.0.1:1', dn_format: '$USER,$USER'}\n  log:", "USER exactly once")]
    [InlineData("  log:", "  ldap: {enabled: true, connect: '127.0.0.1:1', dn_format: $USER, tls: {method: ssl}}\n  log:", "or start_tls")]
    public void What_is_in_doubt_is_refused(string usual, string typed, string message) => Assert.Matches(message, Refusal(Sample.Replace(usual, typed)));

    [Fact]
    public void A_code_page_is_refused_in_values_only()
    {
        Assert.Contains("line 7: the value of `instance.instance_dir` is not UTF-8", Refusal(Sample, "windows-1251"));
        AssertSample(Load(Sample.Replace("Касса", "${SHOP}"), "windows-1251"));
    }

    [Fact]
    public void Empty_variables_are_not_set()
    {
        foreach (string name in ConfigParameter.All.SelectMany(parameter => parameter.Environment))
        {
            variables[name] = "";
        }

        AssertSample(Load(Sample));
    }

    [Fact]
    public void Variables_lose_quotes_and_line_ends_and_are_named_when_wrong()
    {
        variables["PICODATA_INSTANCE_DIR"] = "\"~/Касса\"\r";
        variables["PICODATA_CLUSTER_NAME"] = "books\r";
        AssertSample(Load(Sample.Replace("books", "other").Replace("Касса", "other")));
        variables["PICODATA_MEMTX_MEMORY"] = "much";
        Assert.Contains("the variable PICODATA_MEMTX_MEMORY", Refusal(Sample));
    }

    [Fact]
    public void Data_under_a_literal_tilde_stay_in_use()
    {
        Directory.CreateDirectory(Path.Combine(directory, "~", "Касса"));
        Assert.EndsWith("/~/Касса", Load(Sample.Replace("/home/ann", "~")).InstanceDir);
        Assert.Contains("is used literally", Assert.Single(loader.Warnings));
    }

    [Fact]
    public void A_link_to_a_missing_disk_is_named()
    {
        string link = Path.Combine(directory, "link"), disk = Path.Combine(directory, "disk");
        Directory.CreateSymbolicLink(link, disk);
        Assert.Contains($"is a link to {disk}", Assert.Throws<ConfigException>(() => ConfigPath.RequireNoBrokenLink(link + "/i1")).Message);
        Directory.CreateDirectory(disk);
        ConfigPath.RequireNoBrokenLink(link + "/i1");
    }

    private static void AssertSample(InstanceConfig config)
    {
        Assert.Equal(("books", 2, "/home/ann/Касса", "file:/home/ann/audit.log"), (config.ClusterName, config.ReplicationFactor, config.InstanceDir, config.Audit));
        Assert.Equal(["REGION=EU", "ZONE=A"], config.FailureDomain.Select(label => $"{label.Key}={label.Value}"));
        Assert.Equal(["a:1", "b:2"], config.Peers);
        Assert.Equal((false, "warn", null), (config.HttpEnabled, config.LogLevel, config.InstanceName));
    }

    [Fact]
    public void Tiers_without_settings_are_saved()
    {
        InstanceConfig config = Load("cluster:\n  name: books\n  tier:\n    storage: {}\n    cold: {}\ninstance:\n  tier: cold\n");

        Assert.Equal(["storage", "cold"], Load(ConfigYaml.Of(config)).TierSettings.Keys);
    }

    private InstanceConfig Load(string yaml, string form = "plain")
    {
        File.WriteAllBytes(Path.Combine(directory, "picodata.yaml"), SavedForms.Of(yaml, form));
        loader = new ConfigLoader();
        return loader.Load(new Dictionary<string, string>(), null, [], variables.GetValueOrDefault, directory);
    }

    private string Refusal(string yaml, string form = "plain") => Assert.Throws<ConfigException>(() => Load(yaml, form)).Message;
}
