using System.Net;
using System.Security.Cryptography;
using System.Text;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Cli;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;
using Orchestrator.Tests.Cli.Packages;

namespace Orchestrator.Tests.Cli.Upgrading;

/// <summary>
/// Answers the calls of <c>orc upgrade</c> for machines of several architectures, which one test machine cannot run.
/// Like the real leader, it stores only the last archive.
/// </summary>
internal sealed class MixedCluster : Upgrades.UpgradesBase, IAsyncDisposable
{
    private readonly Dictionary<string, MachinePrograms> _machines = [];
    private readonly System.Collections.Concurrent.ConcurrentDictionary<string, byte[]> _staged = [];
    private readonly FakeCluster _api;
    private readonly WebApplication _host;
    private byte[] _archive = [];

    private MixedCluster(FakeCluster api)
    {
        _api = api;
        api.Info.FormatLevel = FormatLevel.Seventh;
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0, l => l.Protocols = HttpProtocols.Http2));
        builder.Services.AddSingleton(this).AddSingleton(api).AddGrpc();
        _host = builder.Build();
        _host.MapGrpcService<FakeCluster>();
        _host.MapGrpcService<MixedCluster>();
    }

    public FakeCluster Api => _api;

    public int Uploads { get; private set; }

    /// <summary>The architecture and the version of the programs that each machine has got.</summary>
    public SortedDictionary<string, (string, string)> Installed { get; } = new(StringComparer.Ordinal);

    public static async Task<MixedCluster> StartAsync()
    {
        var cluster = new MixedCluster(await FakeCluster.StartAsync());
        await cluster._host.StartAsync();
        return cluster;
    }

    public MachinePrograms AddServer(string name, string architecture)
    {
        _api.Info.Servers.Add(new ServerMember { Id = name, Hostname = name });
        return AddPrograms(name, architecture);
    }

    public MachinePrograms AddWorker(string name, string architecture, NodeStatus status = NodeStatus.NodeReady)
    {
        var description = new NodeDescription { Architecture = architecture };
        _api.Nodes.Add(new Node { Id = name, Hostname = name, Status = status, Description = description });
        return AddPrograms(name, architecture);
    }

    public async Task<CommandResult> UpgradeAsync(Func<Shell, System.CommandLine.Command> create, string[] arguments)
    {
        using var channel = GrpcChannel.ForAddress(_host.Urls.Single());
        using MemoryStream output = new(), error = new();
        var streams = new Streams(new MemoryStream(), output, error, Terminal: false, () => 80);
        var shell = new Shell(streams, _ => channel.CreateCallInvoker());
        var root = new System.CommandLine.RootCommand { shell.Context, shell.Output, create(shell) };
        var exitCode = await root.Parse(["upgrade", .. arguments]).InvokeAsync();
        await streams.Out.FlushAsync();
        return new CommandResult(
            exitCode, Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()));
    }

    public override async Task<UploadReleaseResponse> Upload(
        IAsyncStreamReader<ReleaseData> requestStream, ServerCallContext context)
    {
        _archive = [.. (await requestStream.ReadAllAsync().ToListAsync()).SelectMany(piece => piece.Data)];
        Uploads++;
        return new UploadReleaseResponse();
    }

    public override Task<UpgradeAnswer> Call(UpgradeCall request, ServerCallContext context)
    {
        var programs = _machines[request.Machine];
        if (request.Stage is { } stage)
        {
            if (stage.Digest != DigestOf(_archive))
                return Task.FromResult(new UpgradeAnswer { Error = "no server has the release" });
            programs.StagedVersion = TestArchive.Read(_staged[request.Machine] = _archive).Version;
        }
        if (request.Replace is { } replace)
        {
            if (replace.Digest != DigestOf(_staged[request.Machine]))
                return Task.FromResult(new UpgradeAnswer { Error = "this machine has not staged the release" });
            (_, programs.Version) = Installed[request.Machine] = TestArchive.Read(_staged[request.Machine]);
            programs.Trial = new ProgramTrial { Digest = replace.Digest, Phase = TrialPhase.TrialRuns };
        }
        if (request.EndTrial is not null)
            programs.Trial.Phase = TrialPhase.TrialKept;
        return Task.FromResult(new UpgradeAnswer { Programs = programs });
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        await _api.DisposeAsync();
    }

    private static string DigestOf(byte[] archive) => Convert.ToHexStringLower(SHA256.HashData(archive));

    private MachinePrograms AddPrograms(string name, string architecture) => _machines[name] = new MachinePrograms
    {
        Place = name, Directory = "/usr/bin", Version = "0.8.0", Architecture = architecture, Current = true,
        FreeBytes = 1 << 30, FreeProgramBytes = 1 << 30,
    };
}
