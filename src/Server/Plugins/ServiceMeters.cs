using System.Diagnostics.Metrics;
using System.Text;
using OpenTelemetry.Metrics;
using Picodata.PluginHost;

namespace Picodata.Server;

/// <summary>
/// The instruments of one service. Their names get a prefix, so they cannot collide with others in a scrape. Thread-safe.
/// </summary>
internal sealed class ServiceMeters(string prefix) : IServiceMeters
{
    private readonly Lock gate = new();
    private (Meter Meter, MeterProvider Provider)? made;
    private bool isDisposed;

    public Meter Create(MeterOptions options)
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(isDisposed, this);
            if (made is null)
            {
                var meter = new Meter(PrometheusText.NewMeterName());
                made = (meter, PrometheusText.Collect(meter.Name, instrument => new() { Name = prefix + instrument.Name }));
            }

            return made.Value.Meter;
        }
    }

    public async Task WriteAsync(Stream output, CancellationToken cancel)
    {
        MeterProvider? provider;
        lock (gate)
        {
            provider = made?.Provider;
        }

        await output.WriteAsync(Encoding.UTF8.GetBytes(provider is null ? "" : await PrometheusText.ReadAsync(provider)), cancel);
    }

    public void Dispose()
    {
        lock (gate)
        {
            made?.Meter.Dispose();
            made?.Provider.Dispose();
            (made, isDisposed) = (null, true);
        }
    }
}
