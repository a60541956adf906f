using System.Globalization;
using System.Net;
using System.Text;
using Google.Protobuf;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Setup;

/// <summary>Makes this machine the first one of a cluster, or lets it join one. It then starts at each boot.</summary>
/// <param name="request">The wanted roles and the cluster.</param>
/// <param name="say">Receives the progress for the user.</param>
public sealed class MachineSetup(SetupRequest request, Action<string> say)
{
    private const string TokenPath = "/run/orchestrator-join-token", SourcePath = "/run/orchestrator-restore-source";
    private const long ServerBytesMost = 1L << 30;
    private static readonly TimeSpan s_ownToken = TimeSpan.FromMinutes(5);

    private readonly DaemonUnit _server = new("server"), _agent = new("agent");

    /// <summary>The data directory of the agent.</summary>
    public string DataDirectory => _agent.DataDirectory;

    /// <summary>True if this machine has been a worker before.</summary>
    public bool WasWorker => Credentials.Exist(_agent.IdentityDirectory);

    private string ContextPath => Path.Combine(_server.DataDirectory, "admin.json");

    /// <summary>Checks the request and the machine, and changes nothing.</summary>
    /// <exception cref="SetupException">The machine cannot be set up as asked.</exception>
    public async Task CheckAsync()
    {
        if (request.Servers.FirstOrDefault(address => !IsAddress(address)) is { } server)
            throw new SetupException($"server \"{server}\": expected HOST or HOST:PORT");
        if (request.Advertise.Length > 0 && !IsIpv4(request.Advertise))
            throw new SetupException($"--advertise \"{request.Advertise}\": expected an IPv4 address of this machine");
        var token = ReadToken();
        if (request.NoWorker && token?.Role == Role.Agent)
            throw new SetupException("--no-worker needs a join token for servers, but this one is for agents");
        if (request.OutboundOnly && (token?.Role != Role.Agent || request.Advertise.Length > 0))
            throw new SetupException("--outbound-only needs a join token for agents, and excludes --advertise");
        if (!Environment.IsPrivilegedProcess)
            throw new SetupException("only root can set up a machine; use sudo");
        await _server.CheckInstalledAsync();
        await _agent.CheckInstalledAsync();
        CheckCluster(token);
        if (token?.Role == Role.Server && request.Advertise.Length == 0 && _agent.HasSwitch(WorkerSetup.OutboundOnly))
            throw new SetupException(
                "this worker is outbound-only, but other machines must reach a server; if they can, add --advertise");
    }

    /// <exception cref="SetupException">A step has failed. Repeating the setup continues it.</exception>
    /// <exception cref="JoinException">The cluster refuses the token, or no server answers.</exception>
    public async Task<SetupResult> RunAsync(CancellationToken cancellation)
    {
        var token = ReadToken();
        ChooseHostname();
        if (token?.Role == Role.Agent)
            return new SetupResult
            {
                NodeId = await StartWorkerAsync(request.Servers, token, cancellation), Hostname = _agent.Hostname,
            };
        var wasServer = _server.LoadCredentials() is not null;
        await StartServerAsync(token, cancellation);
        using var cluster = Connect();
        if (request.Restore is { } source)
            await CheckRestoredAsync(new Api.ApiClient(cluster), source, wasServer, cancellation);
        var result = new SetupResult { Hostname = _server.Hostname };
        if (!request.NoWorker)
            result.NodeId = await StartOwnWorkerAsync(new(cluster), cancellation);
        if (request.Context is { } context)
            result.Context = await new ClusterAccess.ClusterAccessClient(cluster)
                .SignContextAsync(context, cancellationToken: cancellation);
        return result;
    }

    /// <summary>Connects to the cluster of this machine's server, as its administrator.</summary>
    public ServerChannel Connect()
    {
        var context = AdminContext.Load(ContextPath);
        return new(LocalServers.WithLoopback(context.Servers), context.ToCredentials());
    }

    // A member keeps its name, and so does a machine whose owner has given it one by a flag.
    private void ChooseHostname()
    {
        if (WasWorker || _server.LoadCredentials() is not null
            || (_agent.Flag("--hostname") ?? _server.Flag("--hostname")) is not null)
            return;
        var (own, free) = (_agent.Hostname, FreeHostname.For(_agent.Hostname, request.TakenHostnames));
        if (free == own)
            return;
        _agent.SetFlag("--hostname", free);
        _server.SetFlag("--hostname", free);
        say($"another machine has the host name {own}, so this one is called {free} in the cluster");
    }

    private static bool IsIpv4(string text) => IPAddress.TryParse(text, out var address) && address.ToString() == text
        && address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork;

    // The address becomes a word in a file of systemd.
    private static bool IsAddress(string text) =>
        ServerAddress.Parse(text) is not null && text.All(c => char.IsAsciiLetterOrDigit(c) || ".-_:[]".Contains(c));

    private JoinToken? ReadToken() => request.Servers.Count == 0 ? null
        : JoinToken.TryParse(request.Token, out var token, out var error) ? token : throw new SetupException(error);

    private void CheckCluster(JoinToken? token)
    {
        var own = _server.LoadCredentials();
        if (token is not null && _server.IsOfOtherCluster(token.Pins))
            throw new SetupException(
                "this machine is a server of another cluster. To reuse it, remove it from that cluster, run "
                + $"`systemctl disable --now orcd-server`, and move {_server.IdentityDirectory} away");
        if (_agent.IsOfOtherCluster(ca => token?.Pins(ca) ?? own?.Trusted.All.Contains(ca) == true))
            throw new SetupException(
                "this machine is a worker of another cluster. To reuse it, run `systemctl disable --now orcd-agent` "
                + "and `orcd leave` on it");
    }

    private async Task StartServerAsync(JoinToken? token, CancellationToken cancellation)
    {
        var isNew = _server.LoadCredentials() is null;
        if (isNew && token is not null)
            await Joiner.JoinAsync(request.Servers, token, _server.Hostname, cancellation);
        try
        {
            if (isNew)
                await PrepareServerAsync(token);
            else if (request.Advertise.Length > 0 && await _server.IsOffAsync())
                _server.SetFlag("--advertise", request.Advertise);
            await _server.StartAsync(HasOwnContext, cancellation);
        }
        finally
        {
            if (_server.Flag("--token-file") == TokenPath)
                _server.SetFlag("--token-file", null);
            File.Delete(TokenPath);
            _server.SetFlag("--restore-source", null);
            File.Delete(SourcePath);
        }
        say(!isNew ? "this machine is a server already"
            : request.Restore is not null ? "the server runs, and has begun with the backup"
            : token is null ? "the server runs, and has begun a cluster" : "the server has joined the cluster");
    }

    private async Task PrepareServerAsync(JoinToken? token)
    {
        await _server.StopAsync();
        if (request.Advertise.Length > 0)
            _server.SetFlag("--advertise", request.Advertise);
        _server.SetFlag("--join", token is null ? null : string.Join(',', request.Servers));
        _server.SetFlag("--restore-source", request.Restore is null ? null : SourcePath);
        if (request.Restore is { } source)
            AtomicFile.Write(SourcePath, source.ToByteArray());
        if (token is null)
            return;
        AtomicFile.Write(TokenPath, Encoding.UTF8.GetBytes(token.ToString()));
        _server.SetFlag("--token-file", TokenPath);
    }

    // A server with data ignores a backup, and the user must not take its cluster for the restored one.
    private async Task CheckRestoredAsync(
        Api.ApiClient api, RestoreSource source, bool wasServer, CancellationToken cancellation)
    {
        var info = await api.GetClusterInfoAsync(new GetClusterInfoRequest(), cancellationToken: cancellation);
        if (!info.IsRestored || info.IsDrill != source.IsDrill || (wasServer && info.StacksWaiting == 0))
            throw new SetupException(
                $"the backup was not restored, because this machine has a {(info.IsDrill ? "drill" : "cluster")} "
                + "already. Choose an empty machine, or run `systemctl disable --now orcd-server orcd-agent` and "
                + $"`orcd leave --force` on it, and move {_server.DataDirectory} away with its volumes");
    }

    // A server that has just joined writes the file a moment later, and an earlier cluster may have left one.
    private bool HasOwnContext() => File.Exists(ContextPath)
        && _server.LoadCredentials()?.Verify(AdminContext.Load(ContextPath).ToCredentials().Certificate) is not null;

    private async Task<string> StartOwnWorkerAsync(
        ClusterAccess.ClusterAccessClient access, CancellationToken cancellation)
    {
        if (!WasWorker && _agent.Flag("--reserve-memory") is null)
        {
            var bytes = Math.Min(ServerBytesMost, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4);
            _agent.SetFlag("--reserve-memory", string.Create(CultureInfo.InvariantCulture, $"{bytes >> 20}M"));
        }
        await using var own = await TemporaryToken.CreateAsync(
            access, CredentialKind.CredentialAgent, s_ownToken, cancellation);
        return await StartWorkerAsync(own.Servers, own.Token, cancellation);
    }

    private async Task<string> StartWorkerAsync(
        IReadOnlyList<string> servers, JoinToken token, CancellationToken cancellation)
    {
        var (worker, wasWorker) = (new WorkerSetup(_agent, servers), WasWorker);
        await worker.JoinAsync(token, cancellation);
        await worker.SetReachAsync(request.Advertise, request.OutboundOnly);
        var id = await worker.StartAsync(cancellation);
        say(wasWorker ? "this machine is a worker already" : "the agent has joined the cluster, and runs containers");
        return id;
    }
}
