using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Orchestrator.Model.Sources;

namespace Orchestrator.Control.Forges;

/// <summary>Judges webhooks on the leader. All that a stranger can change is one finding in memory for each source.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="poll">Starts a poll of the source with this name.</param>
/// <param name="report">Keeps or ends the finding of the source with this name.</param>
internal sealed class Webhooks(TimeProvider time, Action<string> poll, Action<string, Finding?> report)
{
    public const string Part = "webhook";

    private static readonly TimeSpan s_betweenPolls = TimeSpan.FromSeconds(1), s_remembered = TimeSpan.FromHours(1);
    private static readonly TimeSpan s_sweep = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, (string Id, Finding Finding, long At)> _refused = [];

    // It has the sources that were polled just now. The value is true if another webhook has come since.
    private readonly Dictionary<string, bool> _polled = [];

    /// <exception cref="RpcException">The webhook is refused.</exception>
    public void Receive(GitSource source, string secret, NotifySourceRequest hook)
    {
        if (hook.IsTooLarge)
        {
            var limit = Amount.Bytes(WebhookProof.BodyBytesMost);
            Remember(source, $"it exceeds {limit}", $"wait for the next poll, or run `orc git sync {source.Name}`");
            throw new RpcException(new Status(StatusCode.OutOfRange, $"the webhook exceeds {limit}"));
        }
        if (!WebhookProof.IsValid(hook, secret))
        {
            var remedy = $"if the forge lists it as failed, run `orc git webhook {source.Name}` and enter the new "
                + "secret there; otherwise a stranger has sent it, and it has changed nothing";
            Remember(source, ReasonOf(hook, secret), remedy);
            throw Refusals.Denied("the webhook is not signed with the secret of its source");
        }
        lock (_lock)
        {
            Forget(source.Name);
            if (!_polled.TryAdd(source.Name, false))
            {
                _polled[source.Name] = true;
                return;
            }
        }
        PollAsync(source.Name).Detach();
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(s_sweep, time, cancellation);
            lock (_lock)
                foreach (var old in _refused.Where(r => time.GetElapsedTime(r.Value.At) >= s_remembered).ToList())
                    Forget(old.Key);
        }
    }

    private static string ReasonOf(NotifySourceRequest hook, string secret)
    {
        if (secret.Length == 0)
            return "the source has no secret for webhooks";
        return WebhookProof.HasProof(hook) ? "its signature is wrong" : "it has no signature";
    }

    // Anyone who has seen a valid webhook can repeat it. So they are merged, but the last one always gets its poll.
    private async Task PollAsync(string name)
    {
        do
        {
            poll(name);
            await Task.Delay(s_betweenPolls, time);
        }
        while (TakeNext(name));
    }

    private bool TakeNext(string name)
    {
        lock (_lock)
            return _polled.Remove(name, out var hasNext) && hasNext && _polled.TryAdd(name, false);
    }

    // The first reason stays, so that a stranger cannot change the alert again and again.
    private void Remember(GitSource source, string reason, string remedy)
    {
        lock (_lock)
        {
            var finding = _refused.TryGetValue(source.Name, out var known) && known.Id == source.Id ? known.Finding
                : SourceFindings.Of(source, Part, $"a webhook was refused, because {reason}", remedy);
            _refused[source.Name] = (source.Id, finding, time.GetTimestamp());
            report(source.Name, finding);
        }
    }

    private void Forget(string name)
    {
        if (_refused.Remove(name))
            report(name, null);
    }
}
