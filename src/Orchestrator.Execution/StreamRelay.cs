namespace Orchestrator.Execution;

/// <summary>Copies two connections into each other.</summary>
public static class StreamRelay
{
    private const int PieceBytes = 256 << 10;

    /// <summary>Copies until one side ends or fails, or until the stop. Afterwards nothing uses the streams, and the
    /// caller closes them. That tells the other side, so a broken connection is no error here.</summary>
    /// <param name="lastAnswer">The time for which a client that has closed its side still gets answers.</param>
    /// <returns>True if the server's side has ended first.</returns>
    public static async Task<bool> RunAsync(Stream client, Stream server, TimeSpan lastAnswer, CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var answers = server.CopyToAsync(client, PieceBytes, ended.Token);
        var requests = client.CopyToAsync(server, ended.Token);
        var first = await Task.WhenAny(answers, requests);
        await answers.WaitAsync(lastAnswer, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ended.CancelAsync();
        await Task.WhenAll(answers, requests).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return first == answers;
    }
}
