using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orchestrator.Agent.Images;

/// <summary>Answers the process that serves the registry at a unix socket. Only the user of this process may open
/// it.</summary>
internal static class RegistrySocket
{
    public const string FileName = "agent.sock";

    // Let other users pass through this directory, but not list it. The process has no privileges, and must reach its
    // socket in it.
    private const UnixFileMode OthersPass = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <exception cref="IOException">The socket cannot be created.</exception>
    public static Task<GrpcSocket> StartAsync(
        string path, uint user, ClusterRegistryRelay relay, ContentEndpoint content, ILoggerFactory loggers)
    {
        if (!Directory.Exists(Path.GetDirectoryName(path)))
            Directory.CreateDirectory(Path.GetDirectoryName(path)!, OthersPass);
        var builder = GrpcSocket.Prepare(path, user, loggers, calls => calls.Add<RegistryFailures>());
        builder.Services.AddSingleton(relay).AddSingleton(content);
        var app = builder.Build();
        app.MapGrpcService<ClusterRegistryRelay>();
        app.MapGrpcService<ContentEndpoint>();
        return GrpcSocket.StartAsync(app);
    }
}
