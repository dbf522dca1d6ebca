using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.EndToEnd.Packages;

/// <summary>The version of <c>Directory.Build.props</c> is the one that the other files name.</summary>
public sealed class VersionTests
{
    [Theory]
    [InlineData("CHANGELOG.md", @"\A[^#]*# Changelog[^#]*## (\S+)")]
    [InlineData("docs/start/install.md", @"(?:picodata[-_:]|ansible-|--version )(\d+\.\d+\.\d+)")]
    [InlineData("packaging/docker/compose.yaml", @"image: picodata:(\S+)")]
    [InlineData("packaging/helm/picodata/Chart.yaml", @"(?m)^(?:version|appVersion): (\S+)")]
    public void Files_name_the_present_version(string file, string pattern)
    {
        MatchCollection named = Regex.Matches(File.ReadAllText(Path.Combine(InstanceProcess.Root, file)), pattern);
        Assert.Equal([BuiltPackages.Version], named.Select(match => match.Groups[1].Value).Distinct());
    }
}
