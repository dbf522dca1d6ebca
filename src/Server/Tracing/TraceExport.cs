using System.Net.Security;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Picodata.Cluster;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// Sends the spans of <see cref="Traces"/> to a collector, by OTLP over HTTP. A statement only puts its spans into a queue; a thread of the library sends them.
/// What does not fit into the queue is dropped, so a collector that is slow or gone costs spans and nothing else.
/// </summary>
internal sealed class TraceExport : IDisposable
{
    private const int MostQueued = 8192, BatchMilliseconds = 1000, StopMilliseconds = 1000;

    private static readonly TimeSpan RequestLimit = TimeSpan.FromSeconds(10);

    private readonly TracerProvider provider;

    /// <param name="endpoint">The whole address that spans are posted to.</param>
    /// <param name="failures">Counts the requests that fail.</param>
    public TraceExport(Uri endpoint, string cluster, InstanceRow self, Counter failures, ILogger log)
    {
        KeyValuePair<string, object>[] place = [new("picodata.cluster", cluster), new("picodata.tier", self.Tier), new("picodata.replicaset", self.ReplicasetName)];
        SslClientAuthenticationOptions tls = CollectorTls.FromEnvironment();
        provider = Sdk.CreateTracerProviderBuilder()
            .SetResourceBuilder(ResourceBuilder.CreateEmpty()
                .AddService("picodata", serviceVersion: ProgramVersion.Text, serviceInstanceId: self.Name)
                .AddAttributes(place)
                .AddEnvironmentVariableDetector())
            .AddSource(Traces.SourceName)
            .SetSampler(new AlwaysOnSampler()) // sampling is done before a span is made
            .AddOtlpExporter(options =>
            {
                options.Endpoint = endpoint;
                options.Protocol = OtlpExportProtocol.HttpProtobuf;
                options.HttpClientFactory = () => new HttpClient(new WatchedRequests(endpoint, tls, failures, log)) { Timeout = RequestLimit };
                options.ExportProcessorType = ExportProcessorType.Batch;
                options.BatchExportProcessorOptions.MaxQueueSize = MostQueued;
                options.BatchExportProcessorOptions.ScheduledDelayMilliseconds = BatchMilliseconds;
            })
            .Build();
        log.LogInformation("traces go to {Endpoint}", Shown(endpoint));
    }

    /// <summary>Sends what is queued, but does not hold up the stop for a collector that does not answer.</summary>
    public void Dispose()
    {
        provider.Shutdown(StopMilliseconds);
        provider.Dispose();
    }

    /// <summary>Without what may be a secret.</summary>
    private static string Shown(Uri endpoint) => endpoint.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);

    /// <summary>The library keeps its failures to itself. This tells the log when they begin and when they end.</summary>
    private sealed class WatchedRequests(Uri endpoint, SslClientAuthenticationOptions tls, Counter failures, ILogger log)
        : DelegatingHandler(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.FromMinutes(5), SslOptions = tls })
    {
        private bool isFailing;

        protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) => SendAsync(request, cancellationToken).GetAwaiter().GetResult();

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            try
            {
                HttpResponseMessage answer = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
                Note(answer.IsSuccessStatusCode ? null : $"it answers with status {(int)answer.StatusCode}");
                return answer;
            }
            catch (Exception failed) when (failed is HttpRequestException or OperationCanceledException)
            {
                Note(failed is OperationCanceledException ? "it does not answer" : failed.GetBaseException().Message);
                throw;
            }
        }

        /// <param name="problem">Null: the spans were taken.</param>
        private void Note(string? problem)
        {
            failures.Add(problem is null ? 0 : 1);
            if (problem is not null && !isFailing)
            {
                log.LogWarning("spans are lost until the collector at {Endpoint} accepts them: {Reason}", Shown(endpoint), problem);
            }
            else if (problem is null && isFailing)
            {
                log.LogInformation("the collector at {Endpoint} accepts spans again", Shown(endpoint));
            }

            isFailing = problem is not null;
        }
    }
}
