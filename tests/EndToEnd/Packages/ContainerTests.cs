using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.EndToEnd.Packages;

/// <summary>Containers of the Dockerfile's image, started with the variables and arguments that the compose file and the chart give them.</summary>
[Collection(nameof(PackageTests))]
[Trait("peer", "packaging")]
[Trait("turn", "0")]
public sealed class ContainerTests(ContainerImage image) : IClassFixture<ContainerImage>, IAsyncLifetime
{
    private const string Console = "picodata admin --tuples-only data/admin.sock";

    private readonly TempDirectory directory = new();
    private readonly List<Container> containers = [];
    private NamespaceNetwork? network;

    private NetworkPlace[] Places => [.. network!.Places.Values];

    public async ValueTask InitializeAsync()
    {
        await image.BuildAsync();
        network = await NamespaceNetwork.CreateAsync(["first", "second", "third", "spare"]);
    }

    public async ValueTask DisposeAsync()
    {
        containers.ForEach(container => container.Dispose());
        await (network?.DisposeAsync() ?? ValueTask.CompletedTask);
        directory.Dispose();
    }

    [Fact]
    public async Task The_image_alone_serves_and_lets_nobody_in_without_a_password()
    {
        using var container = new Container(image, Places[0], directory.Sub("volume"), []);
        await container.UntilHealthyAsync();
        Assert.Matches("^[0-9a-f]{48}$", await container.Shell.RunAsync("cat data/.picodata-cookie"));
        Assert.Contains("default_1_1: primary", await container.Shell.RunAsync("picodata status"), StringComparison.Ordinal);

        using Terminal shell = Terminal.In(directory.Path);
        string psql = $"PGPASSWORD=T0psecret psql -h {Places[0].Address} -p 4327 -U admin -c 'SELECT 1'";
        Assert.Contains("authentication failed", await shell.RefusedAsync(psql), StringComparison.Ordinal);
        await container.Shell.RunAsync($"echo \"ALTER USER admin WITH PASSWORD 'T0psecret';\" | {Console}");
        await shell.RunAsync(psql);
        await container.StopAsync();
    }

    [Fact]
    public async Task The_compose_file_gives_a_cluster_that_survives_the_loss_of_a_zone()
    {
        using Terminal shell = Terminal.In(await BuiltPackages.CopyAsync(directory, "compose.yaml"));
        Assert.Contains("write it into .env", await shell.RefusedAsync("docker-compose config"), StringComparison.Ordinal);
        Queue<string> typed = ManualPage.Read(Terminal.Manual).Under("With Docker Compose");
        await shell.RunAsync(typed.Dequeue());
        JsonObject services = JsonNode.Parse(await shell.RunAsync("docker-compose config --format json"))!["services"]!.AsObject();
        await image.NameAsync(services.Select((service, number) => (service.Key, Places[number])));
        foreach ((string name, JsonNode? service) in services)
        {
            Assert.Equal("/var/lib/picodata", (string?)service!["volumes"]![0]!["target"]);
            string volume = directory.Sub((string)service["volumes"]![0]!["source"]!);
            containers.Add(new Container(image, Places[containers.Count], volume, service["environment"]!.AsObject().Select(variable => $"{variable.Key}={variable.Value}")));
        }

        await Task.WhenAll(containers.Select(container => container.UntilHealthyAsync()));
        string status = typed.Last().Replace("docker compose exec i1 ", "", StringComparison.Ordinal);
        await containers[0].Shell.UntilAsync($"[ $({status} | grep -ciE 'zone.*: yes') = 3 ] || {{ {status}; false; }}");

        string Psql(int number) => $". ./.env; PGPASSWORD=$PICODATA_ADMIN_PASSWORD psql -h {Places[number].Address} -p 4327 -U admin -At";
        await shell.RunAsync($"{Psql(0)} -c 'CREATE TABLE kept (id int PRIMARY KEY); INSERT INTO kept VALUES (7)'");
        containers[0].Dispose();
        Assert.Equal("7", await shell.UntilAsync($"{Psql(1)} -c 'SELECT id FROM kept'"));
    }

    [Fact]
    public async Task The_chart_gives_a_cluster_whose_pods_may_return_with_other_addresses()
    {
        using Terminal shell = await KubernetesApi.StartAsync(await BuiltPackages.CopyAsync(directory, "*.tgz"), Places[3]);
        await shell.RunAsync("kubectl label namespace default pod-security.kubernetes.io/warn=restricted");
        await shell.RunAsync("helm template picodata *.tgz --set image.repository=picodata,secretName=picodata | kubectl create --dry-run=server --validate=strict --warnings-as-errors -f -");
        await shell.TypeAsync("With Helm");
        async Task<JsonNode> GetAsync(string what) => JsonNode.Parse(await shell.RunAsync($"kubectl get {what} --output json"))!;
        JsonNode set = (await GetAsync("statefulset picodata"))["spec"]!, secrets = (await GetAsync("secret picodata"))["data"]!, pod = set["template"]!["spec"]!["containers"]![0]!;
        Assert.Equal(("Parallel", "RollingUpdate", 3), ((string?)set["podManagementPolicy"], (string?)set["updateStrategy"]!["type"], (int)set["replicas"]!));
        Assert.True((bool)(await GetAsync($"service {set["serviceName"]}"))["spec"]!["publishNotReadyAddresses"]!);
        JsonNode budget = (await GetAsync("poddisruptionbudget picodata"))["spec"]!;
        Assert.Equal((1, set["selector"]!.ToJsonString()), ((int)budget["maxUnavailable"]!, budget["selector"]!.ToJsonString()));
        await shell.RunAsync("mkdir -m 755 config; kubectl get configmap picodata --output 'jsonpath={.data.picodata\\.yaml}' >config/picodata.yaml; chmod 644 config/*");

        NetworkPlace[] placeOf = Places[..3];
        Task NameAsync() => image.NameAsync(placeOf.Select((place, number) => ($"picodata-{number}.{set["serviceName"]}.default.svc.cluster.local", place)));
        await NameAsync();
        containers.AddRange(Enumerable.Range(0, 3).Select(number => StartPod(pod, secrets, number, placeOf[number])));
        await Task.WhenAll(containers.Select(container => UntilReadyAsync(pod, container)));
        await containers[0].Shell.UntilAsync("[ $(picodata status | grep -cE 'picodata-[0-9]: yes') = 3 ] || { picodata status; false; }");
        const string Who = $"echo 'SELECT name, uuid, raft_id FROM _pico_instance ORDER BY 1;' | {Console}";
        string before = await containers[0].Shell.UntilAsync(Who);
        await containers[0].Shell.RunAsync($"echo 'CREATE TABLE kept (id int PRIMARY KEY);' | {Console}");

        // As an update goes: from the last pod to the first. Each returns on another node, with the address that the one before has left.
        NetworkPlace free = Places[3];
        for (int number = 2; number >= 0; number--)
        {
            await containers[number].StopAsync();
            containers[number].Dispose();
            await containers[(number + 1) % 3].Shell.UntilAsync($"echo 'INSERT INTO kept VALUES ({number}) ON CONFLICT DO NOTHING;' | {Console}");
            (placeOf[number], free) = (free, placeOf[number]);
            await NameAsync();
            containers[number] = StartPod(pod, secrets, number, placeOf[number]);
            await UntilReadyAsync(pod, containers[number]);
        }

        Assert.Equal(before, await containers[0].Shell.UntilAsync(Who));
        Assert.Equal("3", await shell.UntilAsync($"PGPASSWORD={Decode(secrets["admin-password"])} psql -h {placeOf[0].Address} -p 4327 -U admin -Atc 'SELECT count(*) FROM kept'"));
        await shell.RunAsync("helm uninstall picodata; kubectl get secret picodata");
    }

    private static string Decode(JsonNode? secret) => Encoding.UTF8.GetString(Convert.FromBase64String((string)secret!));

    /// <summary>Asks the probes as a kubelet does.</summary>
    private static async Task UntilReadyAsync(JsonNode pod, Container container)
    {
        await container.Shell.UntilAsync(Container.Line(Container.Words(pod["startupProbe"]!["exec"]!["command"])));
        foreach (JsonNode probe in (JsonNode[])[pod["livenessProbe"]!["httpGet"]!, pod["readinessProbe"]!["httpGet"]!])
        {
            JsonNode port = pod["ports"]!.AsArray().Single(each => (string?)each!["name"] == (string?)probe["port"])!["containerPort"]!;
            await container.Shell.UntilAsync($"exec 3<>/dev/tcp/127.0.0.1/{port}; printf 'GET {probe["path"]} HTTP/1.0\\r\\n\\r\\n' >&3; grep '^HTTP/1.1 200' <&3");
        }
    }

    /// <summary>Fills in variables and arguments as a kubelet does.</summary>
    private Container StartPod(JsonNode pod, JsonNode secrets, int number, NetworkPlace place)
    {
        Dictionary<string, string> variables = pod["env"]!.AsArray().ToDictionary(
            variable => (string)variable!["name"]!,
            variable => (string?)variable!["valueFrom"]!["fieldRef"]?["fieldPath"] switch
            {
                "metadata.name" => $"picodata-{number}",
                "spec.nodeName" => $"{place.Namespace}.example.org",
                _ => Decode(secrets[(string)variable["valueFrom"]!["secretKeyRef"]!["key"]!]),
            });
        IEnumerable<string> arguments = Container.Words(pod["args"]).Select(argument => Regex.Replace(argument, @"\$\((\w+)\)", match => variables[match.Groups[1].Value]));
        return new Container(image, place, directory.Sub($"data-picodata-{number}"), variables.Select(variable => $"{variable.Key}={variable.Value}"), arguments, directory.Sub("packages/config"));
    }
}
