using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using Orchestrator.Engine.Building;
using Orchestrator.Engine.Building.Sources;
using Orchestrator.Oci;

namespace Orchestrator.Tests.Engine.Building;

/// <summary>The caller of a build, with files in memory.</summary>
internal sealed class TestCaller : IBuildCaller
{
    private const uint Regular = 0x8000, Directory = 0x4000, Link = 0xA000;

    private readonly List<ContextFile> _files = [];
    private readonly Dictionary<Digest, byte[]> _contents = [];
    private readonly StringBuilder _output = new();

    public ImageBuilder Builder { get; set; } = null!;

    public ConcurrentQueue<StepReport> Reports { get; } = [];

    public ConcurrentQueue<string> Warnings { get; } = [];

    /// <summary>The contents that the builder has asked for.</summary>
    public ConcurrentQueue<string> Sent { get; } = [];

    /// <summary>The path of a socket that answers as the SSH agent.</summary>
    public string SshSocket { get; init; } = "";

    /// <summary>Called after the builder has received files.</summary>
    public Action HasSent { get; set; } = () => { };

    /// <summary>Called for each piece of output.</summary>
    public Action<string> Wrote { get; set; } = _ => { };

    public string Output
    {
        get
        {
            lock (_output)
                return _output.ToString();
        }
    }

    /// <summary>Returns the final states of all steps in the order of their ids.</summary>
    public IEnumerable<StepState> States => Reports.GroupBy(r => r.Id).OrderBy(g => g.Key).Select(g => g.Last().State);

    public TestCaller With(string path, string content, uint mode = 0x1A4) =>
        With(path, Encoding.UTF8.GetBytes(content), mode);

    public TestCaller With(string path, byte[] content, uint mode = 0x1A4)
    {
        var digest = Digest.Of(content);
        _contents[digest] = content;
        return Add(path, Regular | mode, content.Length, digest, "");
    }

    public TestCaller WithDirectory(string path, uint mode = 0x1ED) => Add(path, Directory | mode, 0, null, "");

    public TestCaller WithLink(string path, string target) => Add(path, Link | 0x1FF, 0, null, target);

    public void Report(StepReport report) => Reports.Enqueue(report);

    public void Write(int step, ReadOnlySpan<byte> output, bool isError)
    {
        var text = Encoding.UTF8.GetString(output);
        lock (_output)
            _output.Append(text);
        Wrote(text);
    }

    public void Warn(string message) => Warnings.Enqueue(message);

    public Task<BuildContext> GetContextAsync(
        string context, IReadOnlyList<string> sources, CancellationToken cancellation) =>
        Task.FromResult(Builder.MakeContext(_files));

    public Task SendAsync(IReadOnlyCollection<Digest> contents, CancellationToken cancellation)
    {
        foreach (var content in contents)
        {
            Sent.Enqueue(Encoding.UTF8.GetString(_contents[content]));
            using var arrival = Builder.Receive(content);
            arrival.Write(_contents[content]);
            arrival.Complete();
        }
        HasSent();
        return Task.CompletedTask;
    }

    public Task<BuildContext> CloneAsync(GitSource source, CancellationToken cancellation) =>
        Task.FromResult(Builder.MakeContext(_files));

    public async Task<Stream> ConnectSshAsync(string id, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(SshSocket), cancellation);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private TestCaller Add(string path, uint mode, long size, Digest? content, string link)
    {
        _files.Add(new ContextFile(Encoding.UTF8.GetBytes(path), mode, size, content, Encoding.UTF8.GetBytes(link))
        {
            ModifiedNanoseconds = 1_000_000_000_123_456_789,
        });
        return this;
    }
}
