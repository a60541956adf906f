using System.Collections.Concurrent;
using Orchestrator.Engine.Building;
using Orchestrator.Engine.Building.Sources;
using Orchestrator.Local;
using Orchestrator.Local.Builds;
using Orchestrator.Model;
using Orchestrator.Transport;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Agent.LocalApi;

/// <summary>Collects the lists of files and their contents that the caller of a build sends.</summary>
/// <param name="stack">The stack of a confined caller, who must not go on with the file of another one.</param>
internal sealed class ReceivedContexts(ImageBuilder builder, BrokenUploads<FileArrival> broken, string stack)
    : IDisposable
{
    private const int FilesMax = 5_000_000;

    private readonly ConcurrentDictionary<string, TaskCompletionSource<BuildContext>> _contexts =
        new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<Digest, TaskCompletionSource> _expected = [];
    private readonly Dictionary<string, List<Engine.Building.Sources.ContextFile>> _lists = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<Digest, FileArrival> _begun = [];
    private FileArrival? _arrival;
    private Digest _arriving;
    private volatile Exception? _failure;

    public Task<BuildContext> GetAsync(string context, CancellationToken cancellation) =>
        Await(context).Task.WaitAsync(cancellation);

    /// <summary>Notes contents that the caller will send.</summary>
    /// <returns>The contents that must still be requested, because no other stage has done so. The task ends when all
    /// contents have arrived.</returns>
    public (IReadOnlyList<Digest> Asked, Task All) Expect(IReadOnlyCollection<Digest> contents)
    {
        var (asked, all) = (new List<Digest>(), new List<Task>());
        foreach (var content in contents)
        {
            var own = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var expected = _expected.GetOrAdd(content, own);
            if (expected == own)
                asked.Add(content);
            all.Add(expected.Task);
        }
        if (_failure is { } failure)
            Fail(failure);
        return (asked, Task.WhenAll(all));
    }

    /// <summary>Returns the number of bytes of a content that a broken call has delivered.</summary>
    public long Resume(Digest content) =>
        broken.Take(KeyOf(content)) is { } begun ? (_begun[content] = begun).Bytes : 0;

    public void Add(ContextFiles part)
    {
        if (!_lists.TryGetValue(part.Context, out var list))
            _lists[part.Context] = list = [];
        list.AddRange(part.Files.Select(BuildMessages.Read));
        if (list.Count > FilesMax)
            throw LocalRefusal.Invalid(
                $"the build context has more than {FilesMax} files; exclude some of them by .dockerignore");
        if (!part.IsLast)
            return;
        _lists.Remove(part.Context);
        Await(part.Context).TrySetResult(builder.MakeContext(list));
    }

    public void Add(ContextData part)
    {
        var digest = BuildMessages.DigestOf(part.Digest);
        if (!_expected.TryGetValue(digest, out var expected))
            throw LocalRefusal.Invalid("the client sent the content of a file that the build has not asked for");
        if (_arrival is null)
            (_arrival, _arriving) = (Begin(digest, part.Skipped), digest);
        else if (_arriving != digest)
            throw LocalRefusal.Invalid("the client began to send a file before the previous one was complete");
        Write(_arrival, part.Data.Span);
        if (!part.IsLast)
            return;
        using (var complete = _arrival)
        {
            _arrival = null;
            complete.Complete();
        }
        expected.TrySetResult();
    }

    /// <summary>Ends all waits for files and contents with this error, because no more of them will arrive.</summary>
    public void Fail(Exception failure)
    {
        _failure = failure;
        foreach (var expected in _expected.Values)
            expected.TrySetException(failure);
        foreach (var context in _contexts.Values)
            context.TrySetException(failure);
    }

    public void Dispose()
    {
        foreach (var (content, begun) in _begun)
            broken.Keep(KeyOf(content), begun);
        if (_arrival is not null)
            broken.Keep(KeyOf(_arriving), _arrival);
    }

    private string KeyOf(Digest content) => $"{stack} {content}";

    // A file that has filled the disk is not kept.
    private void Write(FileArrival arrival, ReadOnlySpan<byte> data)
    {
        try
        {
            arrival.Write(data);
        }
        catch (IOException)
        {
            _arrival = null;
            arrival.Dispose();
            throw;
        }
    }

    private FileArrival Begin(Digest content, long skipped)
    {
        if (_begun.TryRemove(content, out var begun) && begun.Bytes == skipped)
            return begun;
        begun?.Dispose();
        return skipped == 0 ? builder.Receive(content)
            : throw LocalRefusal.Invalid("the client left out a part of a file that the builder does not have");
    }

    private TaskCompletionSource<BuildContext> Await(string context) => _contexts.GetOrAdd(
        context, _ => new TaskCompletionSource<BuildContext>(TaskCreationOptions.RunContinuationsAsynchronously));
}
