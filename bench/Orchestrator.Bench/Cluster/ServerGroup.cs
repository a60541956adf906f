using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Bench.Cluster;

/// <summary>A cluster of real servers, with their Raft logs on this machine's disk. Disposing it removes
/// everything.</summary>
internal sealed class ServerGroup : IAsyncDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-bench-");
    private readonly List<ServerProcess> _servers = [];
    private ServerChannel? _channel;

    public ServerChannel Channel => _channel!;

    public Api.ApiClient Api => new(Channel);

    public IReadOnlyList<string> Addresses => [.. _servers.Select(s => s.ApiAddress)];

    public static async Task<ServerGroup> StartAsync(string program, int count)
    {
        var group = new ServerGroup();
        try
        {
            for (var i = 1; i <= count; i++)
                await group.AddAsync(program, i);
            return group;
        }
        catch
        {
            await group.DisposeAsync();
            throw;
        }
    }

    public async Task<ServerProcess> LeaderAsync()
    {
        var info = await Api.GetClusterInfoAsync(new());
        return _servers.Single(s => s.Name == info.Servers.Single(member => member.Id == info.LeaderId).Hostname);
    }

    /// <summary>Returns the size of all files of a server, with its log and its snapshots.</summary>
    public long DiskBytes(ServerProcess server) =>
        new DirectoryInfo(Path.Combine(_directory.FullName, server.Name)).EnumerateFiles("*", SearchOption.AllDirectories).Sum(f => f.Exists ? f.Length : 0);

    public long SnapshotBytes(ServerProcess server) =>
        new DirectoryInfo(Path.Combine(_directory.FullName, server.Name)).EnumerateFiles("*.snapshot", SearchOption.AllDirectories).Select(f => f.Exists ? f.Length : 0).DefaultIfEmpty().Max();

    public async ValueTask DisposeAsync()
    {
        _channel?.Dispose();
        foreach (var server in _servers)
            await server.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    private async Task AddAsync(string program, int number)
    {
        var (name, port) = ($"s{number}", 23_000 + Environment.ProcessId % 500 * 10 + 2 * number);
        var directory = Path.Combine(_directory.FullName, name);
        string[] join = number == 1 ? [] : ["--join", _servers[0].ApiAddress, "--token", (await Api.GetClusterInfoAsync(new() { Tokens = true })).ServerToken];
        var server = new ServerProcess(program, directory, name, port, join);
        _servers.Add(server);
        if (number == 1)
            await AwaitAsync(server, () => Task.FromResult(File.Exists(Path.Combine(directory, "admin.json"))));
        _channel ??= new ServerChannel([server.ApiAddress], AdminContext.Load(Path.Combine(directory, "admin.json")).ToCredentials()) { Patience = s_patience };
        await AwaitAsync(server, async () => (await Api.GetClusterInfoAsync(new())).Servers.Count == number);
    }

    private static async Task AwaitAsync(ServerProcess server, Func<Task<bool>> condition)
    {
        for (var deadline = DateTime.UtcNow + s_patience; DateTime.UtcNow < deadline; await Task.Delay(50))
        {
            try
            {
                if (await condition())
                    return;
            }
            catch (RpcException)
            {
                // The server does not answer yet.
            }
        }
        throw new InvalidOperationException($"{server.Name} did not start in {s_patience.TotalSeconds} s:\n{server.LastWords}");
    }
}
