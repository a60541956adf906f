using Grpc.Core;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Updates;

[AfterGate]
public sealed class UpdateLoopTests
{
    private const string AtOnce = "x-orc-update: {min_age: 0s}";

    [Fact]
    public async Task A_new_digest_is_deployed_and_a_failed_one_stays_away_until_a_retry()
    {
        await using var lab = await UpdateLab.StartAsync();
        await lab.PushAsync("1", "first");
        await lab.ApplyAsync(AtOnce);
        var good = await lab.PushAsync("1", "good");
        await lab.AwaitDigestAsync(good);
        var record = (await lab.Team.AuditAsync()).Single(each => each.User == "cluster:update");
        Assert.Equal($"update service shop/web to {lab.Address}/app:1@{good}", record.Action);

        lab.Bad = await lab.PushAsync("1", "bad");
        await lab.RunUntilAsync(() => lab.Web.IsRollback() && !lab.Web.IsUnderWay());
        await lab.RestartServerAsync();
        await lab.ApplyAsync($"{AtOnce}, user: ann");

        await lab.AwaitPlanAsync("skips it, because it has failed in shop/web");
        Assert.Equal((good, 4), (lab.Web.Spec.Container.ImageDigest, lab.Web.LastVersion));
        var request = new UpdateImageRequest { Service = "web" };
        await lab.Team.Owner.RefusedAsync("Api/UpdateImage", request, StatusCode.FailedPrecondition);
        (var mended, lab.Bad, request.Retry) = (lab.Bad, "", true);
        await lab.Team.Owner.AskAsync("Api/UpdateImage", request);
        await lab.AwaitDigestAsync(mended);
    }

    [Fact]
    public async Task A_digest_that_fails_its_rehearsal_never_reaches_the_service()
    {
        await using var lab = await UpdateLab.StartAsync();
        await lab.PushAsync("1", "first");
        await lab.ApplyAsync("x-orc-update: {min_age: 0s, rehearse: true}");
        var good = await lab.PushAsync("1", "good");
        await lab.AwaitDigestAsync(good);

        lab.Bad = await lab.PushAsync("1", "bad");
        await lab.RunUntilAsync(() => lab.Team.State.Stacks.Count == 2);
        await lab.RunUntilAsync(() => lab.Team.State.Stacks.Count == 1);

        await lab.AwaitPlanAsync("the rehearsal has failed: service web does not start");
        Assert.Equal((good, 2), (lab.Web.Spec.Container.ImageDigest, lab.Web.LastVersion));
    }

    [Fact]
    public async Task Services_with_one_image_are_updated_and_rolled_back_together()
    {
        await using var lab = await UpdateLab.StartAsync();
        var first = await lab.PushAsync("1", "first");
        await lab.ApplyAsync($"{AtOnce}}}, worker: {{image: '{lab.Address}/app:1', {AtOnce}");
        Service Worker() => lab.Team.State.Services["shop/worker"];

        await lab.AwaitDigestAsync(await lab.PushAsync("1", "second"));
        Assert.Equal(lab.Web.SpecRevision, Worker().SpecRevision);
        await lab.Team.Owner.AskAsync("Api/SteerRollout", "'service':'worker','verb':'ROLLOUT_UNDO'");

        await lab.AwaitDigestAsync(first);
    }

    [Fact]
    public async Task A_failed_digest_also_stays_away_from_a_service_without_the_key()
    {
        await using var lab = await UpdateLab.StartAsync();
        var first = await lab.PushAsync("1", "first");
        await lab.ApplyAsync("");
        lab.Bad = await lab.PushAsync("1", "bad");
        await lab.Team.Owner.AskAsync("Api/UpdateImage", new UpdateImageRequest { Service = "web" });
        await lab.RunUntilAsync(() => lab.Web.IsRollback() && !lab.Web.IsUnderWay());

        Assert.Contains("orc image update --retry shop/web", await lab.ApplyAsync("user: ann"));

        Assert.Equal(first, lab.Web.Spec.Container.ImageDigest);
    }

    [Theory]
    [InlineData("min_age: 1h", "waits for the minimum age")]
    [InlineData("min_age: 0s, window: '0 0 29 feb *', time_zone: Europe/Berlin", "waits for the window")]
    public async Task An_apply_keeps_the_running_digest_and_a_user_can_update_at_once(string policy, string plan)
    {
        await using var lab = await UpdateLab.StartAsync();
        var first = await lab.PushAsync("1", "first");
        await lab.ApplyAsync("");
        var second = await lab.PushAsync("1", "second");
        await lab.ApplyAsync($"x-orc-update: {{{policy}}}");
        await lab.RunUntilAsync(() => lab.Web.UpdateRecord?.Newest == second);
        await lab.AwaitPlanAsync(plan);

        var warnings = await lab.ApplyAsync($"x-orc-update: {{{policy}}}, volumes: ['/cache']");

        Assert.Contains("keeps the running digest", warnings, StringComparison.Ordinal);
        Assert.Equal((first, 2), (lab.Web.Spec.Container.ImageDigest, lab.Web.Version));
        await lab.Team.Owner.AskAsync("Api/UpdateImage", new UpdateImageRequest { Service = "shop/web" });
        await lab.AwaitDigestAsync(second);
    }

    [Fact]
    public async Task An_image_that_is_the_same_here_or_has_other_volumes_replaces_no_replica()
    {
        await using var lab = await UpdateLab.StartAsync();
        await lab.PushAsync("1", "first");
        await lab.ApplyAsync(AtOnce);
        await lab.PushAsync("1", "first", other: "changed");
        await lab.AwaitPlanAsync("only other platforms have changed");
        await lab.PushAsync("1", "second", volume: "/data");
        await lab.AwaitPlanAsync("stores data in /data");
        Assert.Equal(1, lab.Web.LastVersion);
    }

    [Fact]
    public async Task A_deployer_s_service_is_updated_only_while_its_permits_hold()
    {
        await using var lab = await UpdateLab.StartAsync();
        var (owner, deployer) = (lab.Team.Owner, await lab.Team.AsAsync("shop=deployer"));
        await lab.PushAsync("1", "first");
        await owner.AskAsync("Api/UpdatePolicy", new UpdatePolicyRequest { Stack = "shop", Allow = { "privileged" } });
        await lab.ApplyAsync($"{AtOnce}, privileged: true", deployer);
        await owner.AskAsync("Api/UpdatePolicy", new UpdatePolicyRequest { Stack = "shop", Deny = { "privileged" } });

        var second = await lab.PushAsync("1", "second");

        await lab.AwaitPlanAsync("privileged");
        await deployer.RefusedAsync("Api/UpdateImage", new UpdateImageRequest { Service = "web" });
        await owner.AskAsync("Api/UpdatePolicy", new UpdatePolicyRequest { Stack = "shop", Allow = { "privileged" } });
        await lab.AwaitDigestAsync(second);
        Assert.True(lab.Web.Rollout.Confined);
    }
}
