using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Routes;
using Orchestrator.Http.Serving;
using Orchestrator.Linux.Cgroups;
using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Xunit;

namespace Orchestrator.Tests.Agent.Routes;

/// <summary>Serves the HTTP routes of a node with the agent's part, the real process, and a replica at a loopback
/// address. Any free port replaces port 80.</summary>
internal sealed class IngressNode : IAsyncDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-ingress-");
    private readonly List<WebApplication> _replicas = [];
    private Ingress? _agent;
    private ServiceEndpoint? _service;

    private readonly bool _opensPorts;

    /// <param name="opensPorts">True if the process may open ports below 1024.</param>
    public IngressNode(bool opensPorts = false)
    {
        _opensPorts = opensPorts;
        StartAgent();
    }

    public int Port { get; private set; }

    public Ingress Agent => _agent!;

    /// <summary>The id of the current ingress process.</summary>
    public int Pid => _agent!.Pid;

    public long Passed => _agent!.Passed.GetValueOrDefault("web");

    /// <summary>Sockets and cgroups that ingress processes have left behind.</summary>
    public IReadOnlyList<string> Leftovers =>
        [.. Directory.GetFiles(RunDirectory), .. CgroupLayout.Read().All.Select(h => h.Directory("/" + _directory.Name)).Where(Directory.Exists)];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    // The process has its own user, who must be able to read the directory of a program that is not a single file.
    public static string Program { get; } =
        Path.Combine(Environment.GetEnvironmentVariable("ORC_BIN") ?? AppContext.BaseDirectory, "orcd");

    private string RunDirectory => Path.Combine(_directory.FullName, "run");

    private string LogDirectory => Path.Combine(_directory.FullName, "http");

    public void StartAgent(params string[] settings)
    {
        // Close the data directory to other users, as on a real node.
        File.SetUnixFileMode(_directory.FullName, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        _agent = new Ingress(
            RunDirectory, new IngressLauncher(LogDirectory, _directory.Name, settings, Program) { OpensPorts = _opensPorts }, (_, _) => Task.FromResult<byte[]?>(null),
            (_, _) => Task.FromResult<string?>(null), new OpenPorts(Listen), NullLogger.Instance);
    }

    /// <summary>Stops the agent's part, while the ingress process continues to serve.</summary>
    public async Task StopAgentAsync() => await _agent!.DisposeAsync();

    /// <summary>Starts a new replica, and routes all requests to it from now on.</summary>
    public async Task RouteAsync(RequestDelegate answer)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        app.Run(answer);
        await app.StartAsync(Cancellation);
        _replicas.Add(app);
        _service = new ServiceEndpoint
        {
            ServiceId = "web",
            Http = { new HttpRoute { Host = "*", Path = "/", Port = new Uri(app.Urls.Single()).Port } },
            Networks = { new EndpointNetwork { NetworkId = "net", Backends = { new Backend { Address = "127.0.0.1" } } } },
        };
        await RouteAgainAsync();
    }

    /// <summary>Applies the same routes as before, as a restarted agent does.</summary>
    public async Task RouteAgainAsync()
    {
        await _agent!.UpdateAsync([_service!], ["net"], [], false);
        Assert.Empty(_agent.Troubles);
        Assert.True(_agent.Pid > 0, "the node would confirm a route that no process serves yet");
    }

    public Task RouteNothingAsync() => _agent!.UpdateAsync([], ["net"], [], false);

    /// <summary>Sends a request on a new connection. Returns the text of the response, or the status if it is an
    /// error.</summary>
    public async Task<string> AskAsync(string path = "/")
    {
        using var client = new HttpClient();
        var answer = await client.GetAsync(new Uri(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{Port}{path}")), Cancellation);
        return answer.IsSuccessStatusCode ? await answer.Content.ReadAsStringAsync(Cancellation) : $"{(int)answer.StatusCode}";
    }

    public async Task<string> MetricsAsync() => (await _agent!.MetricsAsync()).ToStringUtf8();

    /// <summary>Waits until the access log has content, and returns it.</summary>
    public async Task<string> LogAsync()
    {
        var path = Path.Combine(LogDirectory, "access.log");
        await Wait.UntilAsync(() => File.Exists(path) && new FileInfo(path).Length > 0);
        return await File.ReadAllTextAsync(path, Cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        await _agent!.DisposeAsync();
        var group = new Cgroup(CgroupLayout.Read(), "/" + _directory.Name);
        group.KillAll();
        await Wait.UntilAsync(() => group.Remove());
        foreach (var replica in _replicas)
            await replica.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    private Socket Listen(int port)
    {
        Assert.Equal(HttpRoutes.Port, port);
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        socket.Listen();
        Port = ((IPEndPoint)socket.LocalEndPoint!).Port;
        return socket;
    }
}
