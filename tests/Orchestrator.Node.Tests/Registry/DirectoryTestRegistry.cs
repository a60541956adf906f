using System.Net;
using Orchestrator.Linux;
using Orchestrator.Registry;
using Orchestrator.Registry.Hosting;

namespace Orchestrator.Tests.Registry;

/// <summary>The registry for one machine.</summary>
internal sealed class DirectoryTestRegistry : TestRegistry
{
    private readonly DirectoryInfo _directory;
    private readonly TimeProvider? _time;

    private DirectoryTestRegistry(DirectoryInfo directory, RegistryServer server, TimeProvider? time)
    {
        (_directory, Server, _time) = (directory, server, time);
        Client = new HttpClient { BaseAddress = server.Address };
    }

    public RegistryServer Server { get; private set; }

    public override Uri Address => Server.Address;

    public override string Unfinished => Path.Combine(Data, "tmp");

    public string Data => Path.Combine(_directory.FullName, "data");

    /// <param name="limits">The limits. Without any, the registry cleans up only when a test asks for it.</param>
    /// <param name="time">The clock; null for that of the machine.</param>
    /// <param name="parent">The place for the data; null for the usual one.</param>
    /// <param name="cache">The registry whose images are cached; null for none.</param>
    public static async Task<DirectoryTestRegistry> StartAsync(
        RegistryLimits? limits = null, TimeProvider? time = null, string? parent = null, CacheOptions? cache = null)
    {
        var directory = parent is null ? Directory.CreateTempSubdirectory("orc-own-registry-")
            : Directory.CreateDirectory(Path.Combine(parent, "registry"));
        var options = Options(Path.Combine(directory.FullName, "data"), limits) with { Cache = cache };
        var server = await RegistryServer.StartAsync(options, Loggers, time);
        return new DirectoryTestRegistry(directory, server, time);
    }

    public static RegistryServerOptions Options(string data, RegistryLimits? limits = null) => new()
    {
        DataDirectory = data,
        Listen = new IPEndPoint(IPAddress.Loopback, 0),
        Limits = limits ?? new RegistryLimits { CleaningPeriod = TimeSpan.FromDays(40) },
        FlushDirectory = DurableFile.FlushDirectory,
    };

    public async Task RestartAsync()
    {
        await Server.DisposeAsync();
        Client.Dispose();
        Server = await RegistryServer.StartAsync(Options(Data), Loggers, _time);
        Client = new HttpClient { BaseAddress = Server.Address };
    }

    public override void Clean() => Server.Cleaning.Clean();

    public override async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await Server.DisposeAsync();
        _directory.Delete(recursive: true);
    }
}
