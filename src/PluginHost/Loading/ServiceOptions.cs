using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Picodata.Plugins;

namespace Picodata.PluginHost;

/// <summary>The typed configuration of one service.</summary>
internal interface IServiceOptions
{
    void AddTo(IServiceCollection services);

    /// <summary>Takes a new configuration, and tells the service.</summary>
    Task ChangeAsync(IPluginService service, string json, CancellationToken cancel);
}

/// <summary>The constructor throws when the JSON does not fit the type or its annotations.</summary>
internal sealed class ServiceOptions<T> : IServiceOptions, IOptionsMonitor<T>
    where T : class
{
    /// <summary>One for each closed type, so that its cache is unloaded with the plugin.</summary>
    private static readonly JsonSerializerOptions Reading = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseLower) },
    };

    private volatile T current;

    public ServiceOptions(string json) => current = Read(json);

    private event Action<T, string?>? Changed;

    public T CurrentValue => current;

    public T Get(string? name) => current;

    public IDisposable OnChange(Action<T, string?> listener)
    {
        Changed += listener;
        return new Subscription(this, listener);
    }

    public void AddTo(IServiceCollection services) => services.AddSingleton<IOptionsMonitor<T>>(this).AddSingleton(Options.Create(current));

    public Task ChangeAsync(IPluginService service, string json, CancellationToken cancel)
    {
        (T previous, current) = (current, Read(json));
        Changed?.Invoke(current, Options.DefaultName);
        return ((IPluginService<T>)service).OnOptionsChangedAsync(current, previous, cancel);
    }

    private static T Read(string json)
    {
        T options = Deserialize(json);
        string[] faults = [.. Validate(options).Where(result => result is not null).Select(result => $"{result!.ErrorMessage}")];
        return faults.Length == 0 ? options : throw new ValidationException(string.Join(" ", faults));
    }

    /// <summary>The user never sees the whole JSON text, so a position in it says nothing.</summary>
    private static T Deserialize(string json)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(json, Reading)!;
        }
        catch (JsonException wrong) when (wrong.Message.Split(" | LineNumber") is [var message, _])
        {
            string advice = message.Contains("System.String", StringComparison.Ordinal) ? ". Put the value in double quotes" : "";
            throw new ValidationException(message + advice, wrong);
        }
    }

    /// <summary>The framework's validator keeps every type that it has seen, and the plugin could then never be unloaded.</summary>
    private static IEnumerable<ValidationResult?> Validate(T options)
    {
        ValidationContext ContextOf(string name) => new(options, JsonNamingPolicy.SnakeCaseLower.ConvertName(name), null, null);

        return typeof(T).GetProperties()
            .SelectMany(property => property.GetCustomAttributes<ValidationAttribute>()
                .Select(rule => rule.GetValidationResult(property.GetValue(options), ContextOf(property.Name))))
            .Concat((options as IValidatableObject)?.Validate(ContextOf(typeof(T).Name)) ?? []);
    }

    private sealed class Subscription(ServiceOptions<T> options, Action<T, string?> listener) : IDisposable
    {
        public void Dispose() => options.Changed -= listener;
    }
}
