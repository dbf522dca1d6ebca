namespace Picodata.Plugins;

/// <summary>A call as its handler gets it.</summary>
/// <param name="IsLocal">The caller runs on the same instance.</param>
public sealed record ServiceCall(Guid Id, ReadOnlyMemory<byte> Payload, bool IsLocal);

/// <summary>Calls the handlers that services have registered with <see cref="IServiceContext.MapCall"/>. Thread-safe.</summary>
public interface IServiceCalls
{
    /// <summary>The names of the online instances that the calling service is assigned to.</summary>
    IReadOnlyList<string> Instances { get; }

    /// <summary>
    /// Calls one instance. If the target allows several, those that are unreachable or poisoned are skipped.
    /// A handler runs at most once for a call. The token is the only time limit.
    /// </summary>
    /// <exception cref="ServiceCallException">No instance took the call, or the handler failed.</exception>
    Task<byte[]> CallAsync(CallTarget target, string path, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken = default);

    /// <summary>The bucket of a distribution key, which is the <c>bucket_id</c> of its rows.</summary>
    /// <param name="key">Values of the types int, long, bool, string, byte[] or Guid.</param>
    /// <param name="tier">The table's tier; null for this instance's.</param>
    int BucketOf(IReadOnlyList<object> key, string? tier = null);
}

/// <summary>Where a call goes. Unless its properties say otherwise, it goes to the caller's own service and version.</summary>
public sealed record CallTarget
{
    /// <summary>As <see cref="Version"/>: whichever version is enabled at the instance that gets the call.</summary>
    public const string EnabledVersion = "*";

    private CallTarget()
    {
    }

    /// <summary>Any instance that runs the service.</summary>
    public static CallTarget Any { get; } = new();

    /// <summary>Another plugin's name.</summary>
    public string? Plugin { get; init; }

    /// <summary>Another service's name.</summary>
    public string? Service { get; init; }

    /// <summary>The version that must answer. The default for another plugin is <see cref="EnabledVersion"/>.</summary>
    public string? Version { get; init; }

    /// <summary>Set by <see cref="ToInstance"/>.</summary>
    public string? Instance { get; private init; }

    /// <summary>Set by <see cref="ToReplicaset"/>.</summary>
    public string? Replicaset { get; private init; }

    /// <summary>Set by <see cref="ToBucket"/>.</summary>
    public int? Bucket { get; private init; }

    /// <summary>The tier of <see cref="Bucket"/>; null for the caller's.</summary>
    public string? Tier { get; private init; }

    /// <summary>Only the replicaset's primary may answer.</summary>
    public bool NeedsPrimary { get; private init; }

    /// <summary>The instance of this name.</summary>
    public static CallTarget ToInstance(string name) => new() { Instance = name };

    /// <summary>The primary, or any member, of a replicaset.</summary>
    public static CallTarget ToReplicaset(string name, bool primary = true) => new() { Replicaset = name, NeedsPrimary = primary };

    /// <summary>The primary, or any member, of the replicaset that holds a bucket.</summary>
    public static CallTarget ToBucket(int bucket, bool primary = true, string? tier = null) =>
        new() { Bucket = bucket, NeedsPrimary = primary, Tier = tier };
}

/// <summary>The codes of <see cref="ServiceCallException"/>, which are Picodata's. Codes from 20000 on are free for plugins.</summary>
public enum CallError
{
    /// <summary>The target's bucket, tier or replicaset does not exist.</summary>
    InvalidTarget = 1,

    /// <summary>The service has no handler for the path.</summary>
    NoSuchPath = 33,

    /// <summary>The connection broke after the call was sent. The handler may have run.</summary>
    OutcomeUnknown = 77,

    /// <summary>No installed plugin has the service.</summary>
    NoSuchService = 10011,

    /// <summary>The service is not running at the target.</summary>
    ServiceNotStarted = 10012,

    /// <summary>The service is poisoned at the target.</summary>
    ServicePoisoned = 10013,

    /// <summary>No instance of the target is reachable.</summary>
    ServiceNotAvailable = 10014,

    /// <summary>The target runs another version of the plugin.</summary>
    WrongPluginVersion = 10015,

    /// <summary>The cluster has no such instance.</summary>
    NoSuchInstance = 10016,

    /// <summary>The handler has thrown an exception of another type than <see cref="ServiceCallException"/>.</summary>
    PluginError = 10019,

    /// <summary>The instance was expelled.</summary>
    InstanceExpelled = 10020,
}

/// <summary>A call has failed. A handler throws it to give its caller a code of its own.</summary>
public sealed class ServiceCallException(CallError code, string message) : Exception(message)
{
    /// <summary>The reason.</summary>
    public CallError Code { get; } = code;
}
