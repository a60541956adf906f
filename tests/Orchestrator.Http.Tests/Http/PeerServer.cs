using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>A foreign server on loopback, with a directory for its files.</summary>
internal sealed class PeerServer : IDisposable
{
    // The server ends with the test, even if the test is killed, because the shell's input ends then.
    private const string Script = """exec 3<&0; "$@" >log 2>&1 & pid=$!; { read -r _ <&3; kill $pid; } & wait $pid""";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-peer-");
    private Process? _process;

    public int Port { get; } = TestPorts.Next();

    public int TlsPort { get; } = TestPorts.Next();

    public string Home => _directory.FullName;

    public string Log => File.ReadAllText(Path.Combine(Home, "log"));

    /// <returns>The path of the file.</returns>
    public string Write(string name, string text)
    {
        File.WriteAllText(Path.Combine(Home, name), text);
        return Path.Combine(Home, name);
    }

    public async Task StartAsync(params string[] command)
    {
        Write("log", "");
        _process = Process.Start(new ProcessStartInfo("sh", ["-c", Script, "sh", .. command])
        {
            RedirectStandardInput = true, WorkingDirectory = Home,
        })!;
        await Wait.UntilAsync(() => _process.HasExited || TestPorts.IsListening(Port));
        Assert.False(_process.HasExited, $"{command[0]} has ended; `scripts/setup.sh peers` installs it: {Log}");
    }

    public async Task<RawConnection> ConnectAsync()
    {
        var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(IPAddress.Loopback, Port, TestIngress.Cancellation);
        return new RawConnection(client);
    }

    public void Dispose()
    {
        _process?.StandardInput.Close();
        _process?.WaitForExit();
        _process?.Dispose();
        _directory.Delete(recursive: true);
    }
}
