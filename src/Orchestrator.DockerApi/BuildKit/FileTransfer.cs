using Google.Protobuf;
using Grpc.Core;
using Orchestrator.BuildContexts;
using Orchestrator.Dockerfiles.Ignoring;
using Orchestrator.Engine;
using Orchestrator.Engine.Building.Sources;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>Lists files of a client's directory, and fetches those whose content the builder does not have. Paths are
/// never opened here, so a link cannot lead anywhere.</summary>
/// <param name="place">Names the directory among the known files. Without a name, all content is fetched.</param>
internal sealed class FileTransfer(BuildJobs jobs, ClientSession session, string directory, string? place) : IDisposable
{
    private const int FilesMost = 2_000_000, ArrivingMost = 64;
    private const long BytesMost = 64L << 30, GrowthMost = 64 << 20;
    private static readonly TimeSpan s_silence = TimeSpan.FromMinutes(5);

    private readonly Dictionary<ByteString, ContextFile> _files = [];
    private readonly Dictionary<uint, FileFacts> _wanted = [];
    private readonly Dictionary<uint, FileArrival> _arriving = [];
    private readonly List<(ByteString Path, ByteString Target)> _hardLinks = [];

    public long Bytes { get; private set; }

    /// <param name="paths">Paths and patterns. Without any, all files are listed.</param>
    public async Task<IReadOnlyCollection<ContextFile>> RunAsync(
        IEnumerable<string> paths, IgnoreRules rules, CancellationToken cancellation)
    {
        var headers = new Metadata { { "dir-name", Uri.EscapeDataString(directory) }, { "dir-name-encoded", "1" } };
        RepeatedHeaders.Add(headers, RepeatedHeaders.Wanted, paths);
        RepeatedHeaders.Add(headers, RepeatedHeaders.Ignored, rules.Lines);
        using var call = session.ReadFiles(headers, cancellation);
        if (place is not null)
            jobs.Files.MakeRoom(place);
        for (var index = 0u; (await ReadAsync(call)).File is { } file; index++)
            List(index < FilesMost ? index : throw TooLarge($"{FilesMost} files"), file, rules);
        // The client stops reading requests while nobody reads its answers.
        var asking = AskAsync(call.RequestStream, [.. _wanted.Keys], cancellation);
        while (_wanted.Count > 0)
            Receive(await ReadAsync(call));
        await asking;
        await call.RequestStream.WriteAsync(new FilePacket { Kind = FilePacketKind.Done }, cancellation);
        await ReadAsync(call);
        foreach (var (path, target) in _hardLinks)
            _files[path] = _files[target] with { Path = path.Memory };
        return _files.Values;
    }

    public void Dispose() => _arriving.Values.ToList().ForEach(arrival => arrival.Dispose());

    private static BuildException TooLarge(string limit) => new BuildException($"the context has more than {limit}");

    private static async Task AskAsync(IClientStreamWriter<FilePacket> requests, uint[] all, CancellationToken stop)
    {
        foreach (var index in all)
            await requests.WriteAsync(new FilePacket { Kind = FilePacketKind.Wanted, Index = index }, stop);
    }

    private async Task<FilePacket> ReadAsync(AsyncDuplexStreamingCall<FilePacket, FilePacket> call)
    {
        var next = call.ResponseStream.MoveNext();
        if (!next.IsCompleted)
            await ((Task)next).WaitAsync(s_silence, jobs.Machine.Images.Clock)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!next.IsCompleted || !await next)
            throw new BuildException("the client has stopped sending the files of the build");
        var packet = call.ResponseStream.Current;
        return packet.Kind == FilePacketKind.Failed ? throw new BuildException(packet.Data.ToStringUtf8()) : packet;
    }

    private void List(uint index, FileFacts facts, IgnoreRules rules)
    {
        if (GoModes.ToUnix(facts.Mode) is not { } mode || (!rules.IsEmpty && rules.Ignores(facts.Path.ToStringUtf8())))
            return;
        var isRegular = (mode & GoModes.TypeMask) == GoModes.Regular;
        if (isRegular && _files.ContainsKey(facts.Link))
        {
            _hardLinks.Add((facts.Path, facts.Link));
            return;
        }
        var known = isRegular && place is not null && jobs.Files.Find(place, facts) is { } old && jobs.Builder.Has(old)
            ? old : (Digest?)null;
        _files[facts.Path] = new ContextFile(
            facts.Path.Memory, mode, isRegular ? facts.Size : 0, known, isRegular ? default : facts.Link.Memory)
        {
            ModifiedNanoseconds = facts.ModifiedNs,
            Attributes = [.. facts.Attributes.Select(attribute => (attribute.Key, attribute.Value.ToByteArray()))],
        };
        if (isRegular && known is null)
            _wanted[index] = facts;
    }

    private void Receive(FilePacket packet)
    {
        if (packet.Kind != FilePacketKind.Data || !_wanted.TryGetValue(packet.Index, out var facts)
            || _arriving.Count > ArrivingMost)
            throw new BuildException("the client has sent a file that the build has not asked for");
        if (!_arriving.TryGetValue(packet.Index, out var arrival))
            _arriving[packet.Index] = arrival = jobs.Builder.Receive(null);
        if ((Bytes += packet.Data.Length) > BytesMost)
            throw TooLarge(Model.Amount.Bytes(BytesMost));
        if (arrival.Bytes - GrowthMost > facts.Size)
            throw new BuildException($"{ContextPaths.Shown(facts.Path.ToByteArray())} keeps growing while it is sent");
        arrival.Write(packet.Data.Span);
        if (packet.Data.IsEmpty)
            Complete(packet.Index, facts, arrival);
    }

    private void Complete(uint index, FileFacts facts, FileArrival arrival)
    {
        // A client sends a file that it cannot open as an empty one.
        if (arrival.Bytes == 0 && facts.Size > 0)
            throw new BuildException($"the client cannot read {ContextPaths.Shown(facts.Path.ToByteArray())}");
        var content = arrival.Complete();
        _files[facts.Path] = _files[facts.Path] with { Content = content, Size = arrival.Bytes };
        if (place is not null && arrival.Bytes == facts.Size)
            jobs.Files.Note(place, facts, content);
        _wanted.Remove(index);
        _arriving.Remove(index);
        arrival.Dispose();
    }
}
