using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.DependencyInjection;
using Picodata.Plugins;

namespace Picodata.Cache;

/// <summary>A durable cache that speaks Redis' protocol (docs/plugins/cache.md).</summary>
public sealed class CachePlugin : IPlugin
{
    public void Configure(IPluginBuilder builder)
    {
        builder.AddService<CacheService, CacheOptions>("server");
        builder.Services.AddSingleton<CacheStore>().AddSingleton<Rights>().AddSingleton<Channels>().AddSingleton<Expiry>();
    }
}

internal sealed class CacheOptions
{
    /// <summary>False gives every client the rights of <see cref="DefaultUser"/> without a password.</summary>
    public required bool RequireAuth { get; init; }

    /// <summary>The database's user that Redis' user <c>default</c> stands for.</summary>
    [Required]
    public required string DefaultUser { get; init; }

    [Range(1, 1_000_000)]
    public required int MaxClients { get; init; }

    /// <summary>In bytes, for each argument of a command.</summary>
    [Range(1024, RequestParser.MostRequestBytes / 2)]
    public required int MaxValueSize { get; init; }
}
