using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Agent.History;

/// <summary>Sends the logs of a drained node, and takes those of another one into the archive.</summary>
public sealed class LogCopies(LogArchive archive) : IDisposable
{
    private const int PieceBytes = 256 << 10, MaxNameLength = 250;

    private readonly SemaphoreSlim _turn = new SemaphoreSlim(1, 1);

    /// <param name="ended">The logs of ended replicas that are not in the archive yet.</param>
    public IEnumerable<LogPiece> Send(IEnumerable<ReplicaLog> ended, RequestLog requests, SendLogsRequest asked)
    {
        var logs = ended.Concat(archive.List()).Prepend(requests.AsReplicaLog(asked.NodeId))
            .DistinctBy(log => log.ReplicaId).Select(log => (Log: log, EndedMs: FindEndMs(log)))
            .Where(each => each.EndedMs >= asked.SinceMs).OrderByDescending(each => each.EndedMs);
        foreach (var (log, endedMs) in logs)
        {
            var files = Open(log);
            try
            {
                foreach (var (name, file) in files)
                    foreach (var content in Read(file))
                        yield return new LogPiece
                        {
                            Log = log.ArchiveName, File = name, EndedMs = endedMs, Content = content,
                        };
            }
            finally
            {
                files.ForEach(file => file.Handle.Dispose());
            }
        }
    }

    /// <summary>Keeps each log that arrives whole, as far as the archive has room.</summary>
    /// <exception cref="InvalidDataException">A piece names no file of a log.</exception>
    public async Task<KeepLogsResponse> KeepAsync(IAsyncEnumerable<LogPiece> pieces, CancellationToken stop)
    {
        await _turn.WaitAsync(stop);
        try
        {
            await using var reader = pieces.GetAsyncEnumerator(stop);
            var (answer, takenBytes) = (new KeepLogsResponse(), 0L);
            for (var hasMore = await reader.MoveNextAsync(); hasMore;)
            {
                var (first, directory, bytes) = (reader.Current, archive.BeginArrival(), 0L);
                var room = archive.FindRoom(takenBytes) - takenBytes;
                for (; hasMore && reader.Current.Log == first.Log; hasMore = await reader.MoveNextAsync())
                    if ((bytes += reader.Current.Content.Length) <= room)
                        await File.AppendAllBytesAsync(
                            Path.Combine(directory, CheckName(reader.Current)), reader.Current.Content.Memory, stop);
                if (bytes > room)
                    answer.RefusedLogs++;
                else
                    takenBytes += Keep(first, directory, bytes);
            }
            archive.BeginArrival();
            return answer;
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    // The sender may be switched off as soon as it has the answer, so the files are flushed first.
    private long Keep(LogPiece first, string directory, long bytes)
    {
        foreach (var path in Directory.EnumerateFiles(directory))
        {
            using var file = File.OpenHandle(path, access: FileAccess.Write);
            DurableFile.Flush(file, path);
        }
        var endedMs = Math.Clamp(first.EndedMs, 0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        archive.EndArrival(first.Log, DateTime.UnixEpoch.AddMilliseconds(endedMs));
        return bytes;
    }

    private static string CheckName(LogPiece piece) =>
        new[] { piece.Log, piece.File }.All(name => name.Length is > 0 and <= MaxNameLength
            && name.IndexOfAny(['/', '\0']) < 0)
        && ReplicaLog.InArchive(piece.Log) is not null
        && (RequestFiles.Contains(piece.File) || LogPart.Of(new FileInfo(piece.File)) is not null)
            ? piece.File : throw new InvalidDataException("the other node has sent a file that belongs to no log");

    private static IEnumerable<string> RequestFiles => RequestLog.All.Concat(RequestLog.Failures);

    private static long FindEndMs(ReplicaLog log) => new DateTimeOffset(
        RequestLog.Of(log) is null ? LogArchive.EndOf(log) : RequestFiles
            .Select(name => File.GetLastWriteTimeUtc(Path.Combine(log.Directory, name))).Append(LogArchive.EndOf(log))
            .Max()).ToUnixTimeMilliseconds();

    private List<(string Name, SafeFileHandle Handle)> Open(ReplicaLog log) => RequestLog.Of(log) is { } requests
        ? [.. from name in RequestFiles let file = requests.Open(name) where file is not null select (name, file)]
        : archive.Open(log, sinceMs: 0).ConvertAll(file => (file.Part.File.Name, file.Handle));

    private static IEnumerable<ByteString> Read(SafeFileHandle file)
    {
        var (buffer, length) = (new byte[PieceBytes], (long)FileSystem.Status(file).Size);
        for (var offset = 0L; offset < length && RandomAccess.Read(file, buffer, offset) is > 0 and var read;
            offset += read)
            yield return ByteString.CopyFrom(buffer, 0, read);
    }
}
