using Xunit;

namespace Picodata.EndToEnd.Packages;

/// <summary>Each kind of file in <c>packaging</c> is judged by the linter of its kind. The compose file and the chart meet their schemas in <see cref="ContainerTests"/>.</summary>
[Collection(nameof(PackageTests))]
[Trait("peer", "packaging")]
[Trait("turn", "0")]
public sealed class LinterTests : IDisposable
{
    private const string Chart = "helm/picodata --set image.repository=picodata,secretName=picodata";

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData("shellcheck ../.ci/install-packaging $(grep -rlE '^#!/.*sh$' .)")]
    [InlineData("dockerfile-utils lint docker/Dockerfile | (! grep .)")]
    [InlineData($"helm lint --strict {Chart}")]
    [InlineData($"helm lint --strict {Chart} --set replicas=1,replicationFactor=1,onePerNode=false,storage.className=fast,env[0].name=A,env[0].value=b,podAnnotations.a=b")]
    [InlineData($"helm template p {Chart} --set-json 'config.instance.iproto.tls="
        + """{"enabled":true,"cert_file":"/c","key_file":"/k","ca_file":"/a"}' | tr -d '\n" ' """
        + "| grep TLS_CERTvalue:/c- | grep TLS_KEYvalue:/k- | grep -q TLS_CAvalue:/a")]
    [InlineData("cp -r ansible ~; cd ~/ansible; ansible-lint --offline --strict --profile production")]
    public async Task Sources_pass(string command)
    {
        using Terminal shell = SourcesShell();
        await shell.RunAsync(command);
    }

    [Theory]
    [InlineData("secretName=", "secretName")]
    [InlineData("replicas=2", "replicas is below replicationFactor")]
    [InlineData("memtxMemory=1Gi", "memtxMemory")]
    [InlineData("replica=5", "replica")]
    [InlineData("config.instance.http.tls.enabled=true,config.instance.http.tls.ca_file=/ca.crt", "probes have none")]
    [InlineData("config.instance.iproto.tls.enabled=true,config.instance.iproto.tls.password_file=/p", "encrypted key")]
    public async Task The_chart_refuses_wrong_values(string value, string said)
    {
        using Terminal shell = SourcesShell();
        Assert.Contains(said, await shell.RefusedAsync($"helm template picodata {Chart} --set {value}"), StringComparison.Ordinal);
    }

    /// <summary>lintian needs several minutes for the bundled runtime.</summary>
    [Fact]
    [Trait("speed", "long")]
    [Trait("slice", "never")]
    public Task The_deb_passes() => LintPackageAsync("lintian --allow-root --fail-on error,warning picodata_*_amd64.deb");

    [Fact]
    public Task The_rpm_passes() => LintPackageAsync("rpmlint --strict --rpmlintrc $SOURCES/rpm/picodata.rpmlintrc picodata-*.x86_64.rpm");

    private async Task LintPackageAsync(string command)
    {
        using Terminal shell = Terminal.In(await BuiltPackages.RequireAsync(), null, $"HOME={directory.Path}", $"SOURCES={InstanceProcess.Root}/packaging");
        await shell.RunAsync($"nice {command}");
    }

    private Terminal SourcesShell()
    {
        BuiltPackages.RequireTools();
        return Terminal.In(Path.Combine(InstanceProcess.Root, "packaging"), null, $"HOME={directory.Path}", $"KUBECONFIG={directory.Sub("none")}");
    }
}
