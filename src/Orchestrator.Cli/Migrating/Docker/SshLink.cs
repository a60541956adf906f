using System.Text;
using Orchestrator.Cli.Contexts;
using Orchestrator.Cli.Setup;

namespace Orchestrator.Cli.Migrating.Docker;

/// <summary>Reaches a Docker host through the user's ssh.</summary>
internal sealed class SshLink : IHostLink
{
    // The group "docker" may use the socket without sudo.
    private const string Script = "sh -c 'docker version >/dev/null 2>&1 && exec docker system dial-stdio; "
        + "sudo -n true 2>/dev/null && exec sudo -n docker system dial-stdio; exec docker system dial-stdio'";

    private readonly SshMachine _machine;
    private SshStream? _last;

    public SshLink(string destination)
    {
        _machine = new SshMachine(destination, _ => { });
        Handler = new SocketsHttpHandler
        {
            UseProxy = false, AllowAutoRedirect = false, PooledConnectionIdleTimeout = TimeSpan.FromMinutes(30),
            ConnectCallback = (_, _) => ValueTask.FromResult<Stream>(_last = SshStream.Run(destination, Script)),
        };
    }

    public HttpMessageHandler Handler { get; }

    public string FindFailure() => _last?.FindReasonAsync().GetAwaiter().GetResult() ?? "";

    public string Run(string script, string input, CancellationToken cancellation) => _machine
        .RunScriptAsync(script, [new MemoryStream(Encoding.UTF8.GetBytes(input))], cancellation)
        .GetAwaiter().GetResult();

    public void Dispose()
    {
        Handler.Dispose();
        _last?.Dispose();
    }
}
