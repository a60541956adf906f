using System.IO.Pipelines;
using Orchestrator.Engine.Archives;
using Orchestrator.Execution;

namespace Orchestrator.Engine.Snapshots;

/// <summary>Copies the changes since the previous pass to another directory of this machine.</summary>
internal static class LocalPass
{
    public static async Task CopyAsync(TreePasses source, TreeCopy copy, bool isLast, CancellationToken cancellation)
    {
        copy.Remove(source.Begin(isLast));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var pipe = new Pipe(new PipeOptions(
            pauseWriterThreshold: 4 << 20, resumeWriterThreshold: 2 << 20, useSynchronizationContext: false));
        var (reading, writing) = (ReadAsync(), WriteAsync());
        try
        {
            await Task.WhenAll(reading, writing);
        }
        catch (OperationCanceledException) when (writing.IsFaulted)
        {
            await writing;
        }

        async Task ReadAsync()
        {
            Exception? failure = null;
            try
            {
                // Each write to the pipe wakes the other thread, and a tar of small files has many short ones.
                await using var buffered = new BufferedStream(pipe.Writer.AsStream(leaveOpen: true), Bursts.PieceBytes);
                await source.WriteAsync(buffered, isLast, stop.Token);
            }
            catch (Exception e)
            {
                failure = e;
                throw;
            }
            finally
            {
                await pipe.Writer.CompleteAsync(failure);
            }
        }

        async Task WriteAsync()
        {
            try
            {
                await using var buffered = new BufferedStream(pipe.Reader.AsStream(leaveOpen: true), Bursts.PieceBytes);
                await copy.TakeAsync(buffered, stop.Token);
            }
            catch
            {
                // The code that reads from the pipe has failed. Stop the code that writes to the pipe, which would
                // otherwise wait forever until the pipe has space.
                await stop.CancelAsync();
                throw;
            }
            finally
            {
                await pipe.Reader.CompleteAsync();
            }
        }
    }
}
