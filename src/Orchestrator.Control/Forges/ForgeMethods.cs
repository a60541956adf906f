using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Sources;
using Orchestrator.Model;

namespace Orchestrator.Control.Forges;

/// <summary>The method for webhooks, and the loop for commit statuses.</summary>
internal static class ForgeMethods
{
    public static void Bind(MethodBinder api, ServerParts parts) => api.Unary<NotifySourceRequest, Nothing>(
        "GitSources/NotifySource", (hook, _, cancellation) => NotifyAsync(parts, hook, cancellation));

    public static void Lead(LeaderWork work)
    {
        var webhooks = new Webhooks(
            work.Settings.Time, name => work.Get<SourceWork>().PollSoon(name),
            (name, finding) => work.Get<SourceWork>().Report(name, Webhooks.Part, finding));
        work.AddLoop("webhooks", work.Keep(webhooks).RunAsync);
        work.AddLoopUnlessDrill("forges", new StatusLoop(work).RunAsync);
    }

    // The state is read without a barrier, so that strangers cause no traffic between the servers.
    private static async Task<Nothing> NotifyAsync(
        ServerParts parts, NotifySourceRequest hook, CancellationToken cancellation)
    {
        var work = await parts.Leader.CurrentAsync(cancellation);
        var source = parts.Store.State.Sources.Values.FirstOrDefault(source => source.Id == hook.Id)
            ?? throw Refusals.NotFound("no source has this webhook");
        if (hook.OnlyChecksId)
            return new Nothing();
        var key = work.Key() ?? throw Refusals.Precondition("the cluster cannot check webhooks now");
        work.Get<Webhooks>().Receive(source, SourceSecrets.Open(source, key).WebhookSecret, hook);
        return new Nothing();
    }
}
