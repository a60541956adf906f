using System.Globalization;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Nfs;

/// <summary>An NFS server of the kernel, in a network namespace of its own. It outlives the agent.</summary>
/// <param name="directory">Has its mounts. Its name identifies the server to clients, also after a reboot.</param>
/// <param name="netns">The file of the namespace.</param>
public sealed class NfsServer(string directory, string netns, int port) : IDisposable
{
    // A silent client loses its locks after this time, and a client has as long to claim them after a reboot.
    private const string LeaseSeconds = "30", Threads = "16";
    private const string RpcbindSocket = "/var/run/rpcbind.sock";

    private static readonly TimeSpan CacheLife = TimeSpan.FromDays(5 * 365);

    private readonly HashSet<NfsPeer> _known = [];
    private IReadOnlySet<NfsPeer>? _admitted;
    private ClientTracker? _tracker;

    public string Name => Path.GetFileName(directory);

    public bool IsRunning => File.Exists(Control("threads")) && FileSystem.ReadText(Control("threads")).Trim() != "0";

    private string Files => Path.Combine(directory, "files");

    private string Controls => Path.Combine(directory, "control");

    private string Pipes => Path.Combine(directory, "pipes");

    private static long ExpirySeconds => (DateTimeOffset.UtcNow + CacheLife).ToUnixTimeSeconds();

    /// <summary>Starts the server behind its closed firewall.</summary>
    /// <param name="returning">The hostnames of the clients that had the files mounted before a reboot.</param>
    public void Start(string source, IReadOnlyList<string> returning) => Namespaces.InNetwork(netns, Name, () =>
    {
        Run(NfsExport.CreateRules());
        // The server would wait for ever at a mount within its directory, so it gets a view without any.
        Mounts.Bind(source, Directory.CreateDirectory(Files).FullName);
        Mounts.Mount("none", Files, null, MountFlags.Private);
        Mounts.Mount("nfsd", Directory.CreateDirectory(Controls).FullName, "nfsd", MountFlags.None);
        Mounts.Mount("sunrpc", Directory.CreateDirectory(Pipes).FullName, "rpc_pipefs", MountFlags.None);
        Put(NfsExport.Describe(Files, ExpirySeconds));
        Set("versions", "-2 -3 +4 -4.0 +4.1 +4.2");
        Set("nfsv4leasetime", LeaseSeconds);
        Set("nfsv4gracetime", LeaseSeconds);
        Track(returning);
        return Namespaces.WithOwnMounts(Listen);
    });

    /// <summary>Takes over a server that has outlived a restart of the agent.</summary>
    public void Resume() => Track([]);

    /// <summary>Lets only the clients of these nodes reach the server.</summary>
    public void Admit(IReadOnlySet<NfsPeer> peers)
    {
        if (_admitted?.SetEquals(peers) == true)
            return;
        Namespaces.InNetwork(netns, () =>
        {
            Put(peers.Except(_known).SelectMany(peer => NfsExport.Describe(peer, ExpirySeconds)));
            return Run(NfsExport.Admit(peers));
        });
        _known.UnionWith(_admitted = peers);
    }

    /// <inheritdoc cref="NfsExport.Open"/>
    public void Open(long? forMs) => Namespaces.InNetwork(netns, () => Run(NfsExport.Open(port, forMs)));

    /// <inheritdoc cref="NfsExport.Pause"/>
    internal void Pause(long forMs) => Namespaces.InNetwork(netns, () => Run(NfsExport.Pause(port, forMs)));

    /// <summary>Returns when the last request has ended. It also removes what a failed start has left.</summary>
    public void Stop()
    {
        if (IsRunning)
            Set("threads", "0");
        Dispose();
        foreach (var mount in new[] { Controls, Pipes, Files }.Where(Directory.Exists))
        {
            Mounts.Unmount(mount);
            Directory.Delete(mount);
        }
    }

    /// <summary>Ends the agent's part. The server runs on.</summary>
    public void Dispose() => _tracker?.Dispose();

    // The kernel would register with the machine's rpcbind, and take the entries of the machine's own NFS server.
    private bool Listen()
    {
        if (Path.Exists(RpcbindSocket))
            Mounts.Bind("/dev/null", RpcbindSocket);
        Set("portlist", string.Create(CultureInfo.InvariantCulture, $"tcp {port}"));
        Set("threads", Threads);
        return true;
    }

    private void Track(IReadOnlyList<string> returning) =>
        _tracker = new ClientTracker(Path.Combine(Pipes, "nfsd/cld"), returning);

    private string Control(string name) => Path.Combine(Controls, name);

    private void Set(string control, string value) => FileSystem.WriteText(Control(control), value + "\n");

    private static void Put(IEnumerable<(string Cache, string Line)> entries)
    {
        foreach (var (cache, line) in entries)
            FileSystem.WriteText($"/proc/thread-self/net/rpc/{cache}/channel", line);
    }

    private static string Run(string commands)
    {
        using var nftables = new Nftables();
        return nftables.Run(commands);
    }
}
