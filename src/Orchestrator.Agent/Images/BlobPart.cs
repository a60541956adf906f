using Orchestrator.Oci.Chunks;

namespace Orchestrator.Agent.Images;

/// <summary>A part of a blob, which comes from one node or from this machine's disk. If the copy breaks, another node
/// continues it. Not thread-safe.</summary>
/// <param name="pieces">The pieces in their order, without gaps.</param>
/// <param name="places">Where this machine has the pieces. Null: they come from other nodes.</param>
internal sealed class BlobPart(IReadOnlyList<BlobChunk> pieces, IReadOnlyList<ChunkPlace>? places = null)
{
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _next;

    public long Start => pieces[0].Offset;

    public long End => pieces[^1].End;

    public bool IsHere => places is not null;

    /// <summary>The piece that is copied next; null if the part is complete.</summary>
    public BlobChunk? Next => _next < pieces.Count ? pieces[_next] : null;

    /// <summary>The place of the next piece on this machine.</summary>
    public ChunkPlace Place => places![_next];

    /// <summary>Completes with the last piece.</summary>
    public Task Completion => _completion.Task;

    /// <summary>Notes that the next piece is in the file.</summary>
    public void Advance()
    {
        if (++_next == pieces.Count)
            _completion.TrySetResult();
    }
}
