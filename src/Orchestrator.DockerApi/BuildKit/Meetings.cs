using System.Collections.Concurrent;
using Orchestrator.Engine;
using Orchestrator.Execution;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>Lets calls find something by its id, although the call that brings it may arrive after them.</summary>
internal sealed class Meetings<T>(string kind, TimeProvider time)
{
    // A short build can end before the call for its progress arrives.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(15), s_kept = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, TaskCompletionSource<T>> _all = [];

    public async Task<T> FindAsync(string id, CancellationToken cancellation)
    {
        var place = PlaceOf(id);
        try
        {
            return await place.Task.WaitAsync(s_patience, time, cancellation);
        }
        catch (TimeoutException)
        {
            throw new BuildException($"the client has not begun the {kind} that it names");
        }
        finally
        {
            if (!place.Task.IsCompleted)
                RemoveSoonAsync(id, place, s_patience).Detach();
        }
    }

    /// <summary>Offers the item while the work runs.</summary>
    public async Task<TResult> OfferAsync<TResult>(string id, T item, Func<Task<TResult>> work)
    {
        var place = PlaceOf(id);
        if (!place.TrySetResult(item))
            throw new BuildException($"a {kind} with this id exists already");
        try
        {
            return await work();
        }
        finally
        {
            RemoveSoonAsync(id, place, s_kept, isOffered: true).Detach();
        }
    }

    private TaskCompletionSource<T> PlaceOf(string id) =>
        _all.GetOrAdd(id, _ => new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously));

    private async Task RemoveSoonAsync(string id, TaskCompletionSource<T> place, TimeSpan pause, bool isOffered = false)
    {
        await Task.Delay(pause, time);
        if (isOffered || !place.Task.IsCompleted)
            _all.TryRemove(KeyValuePair.Create(id, place));
    }
}
