using System.Collections.Concurrent;
using System.Text;
using System.Threading.Channels;
using Google.Protobuf;
using Orchestrator.BuildContexts;
using Orchestrator.Engine;
using Orchestrator.Engine.Building;
using Orchestrator.Engine.Building.Sources;
using Orchestrator.Engine.Images;
using Orchestrator.Local.Builds;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.DockerApi.Images;

/// <summary>Gives a build its context from an archive, and words its progress like Docker's classic builder.</summary>
internal sealed class ArchiveBuild(ImageBuilder builder, ContextSource source) : IBuildCaller
{
    private const int UnsentMost = 4096;
    private readonly ConcurrentDictionary<int, Decoder> _steps = [];
    private readonly Lazy<BuildContext> _context = new(() =>
        builder.MakeContext(source.Files.Select(BuildMessages.Read)));
    private readonly Channel<string> _output = Channel.CreateBounded<string>(
        new BoundedChannelOptions(UnsentMost) { FullMode = BoundedChannelFullMode.DropOldest });

    public ChannelReader<string> Output => _output.Reader;

    /// <summary>The instruction of the step that has failed, such as "COPY".</summary>
    public string? FailedInstruction { get; private set; }

    public async Task<StoredImage> RunAsync(BuildRequest request, CancellationToken cancellation)
    {
        try
        {
            return await builder.BuildAsync(request, this, cancellation);
        }
        finally
        {
            _output.Writer.Complete();
        }
    }

    public void Report(StepReport report)
    {
        if (_steps.TryAdd(report.Id, Encoding.UTF8.GetDecoder()))
            _output.Writer.TryWrite($"Step {report.Number}/{Math.Max(report.Number, report.Count)} : {report.Text}\n");
        if (report.State == StepState.Failed)
            FailedInstruction ??= report.Text.Split(' ')[0].ToUpperInvariant();
        if (report.State == StepState.Cached)
            _output.Writer.TryWrite(" ---> Using cache\n");
    }

    public void Write(int step, ReadOnlySpan<byte> output, bool isError)
    {
        var (decoder, text) = (_steps[step], new char[Encoding.UTF8.GetMaxCharCount(output.Length)]);
        lock (decoder)
            _output.Writer.TryWrite(new(text, 0, decoder.GetChars(output, text, flush: false)));
    }

    public void Warn(string message) => _output.Writer.TryWrite($"[Warning] {message}\n");

    public Task<BuildContext> GetContextAsync(string context, IReadOnlyList<string> sources,
        CancellationToken cancellation) => Task.FromResult(_context.Value);

    public Task SendAsync(IReadOnlyCollection<Digest> contents, CancellationToken cancellation) => Task.Run(() =>
    {
        foreach (var content in contents)
        {
            cancellation.ThrowIfCancellationRequested();
            using var arrival = builder.Receive(content);
            foreach (var part in source.Read(ByteString.CopyFrom(Convert.FromHexString(content.Hex))))
                arrival.Write(part.Data.Span);
            arrival.Complete();
        }
    }, cancellation);

    public Task<BuildContext> CloneAsync(GitSource source, CancellationToken cancellation) =>
        throw new BuildException("only `orc build` can fetch a Git repository");

    public Task<Stream> ConnectSshAsync(string id, CancellationToken cancellation) =>
        throw new BuildException("only `orc build` can forward an SSH agent");
}
