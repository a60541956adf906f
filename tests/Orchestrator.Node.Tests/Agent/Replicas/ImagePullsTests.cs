using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Replicas;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Replicas;

public sealed class ImagePullsTests : IDisposable
{
    private readonly ObservedReports _reports = new();
    private readonly List<string> _pulled = [];

    public void Dispose() => _reports.Dispose();

    [Fact]
    public async Task The_end_of_each_pull_is_told_and_told_again_to_a_new_session()
    {
        var pulls = new ImagePulls(
            PullAsync, _reports, TimeProvider.System, NullLogger.Instance, TestContext.Current.CancellationToken);
        pulls.Apply(Asked(whole: false, ("r1", "good"), ("r2", "bad")));
        var told = await TakeAsync(2);
        Assert.Equal([("r1", ""), ("r2", "image bad: not found")], told);

        pulls.Apply(Asked(whole: false, ("r1", "good"), ("r2", "bad")));
        Assert.Empty(_reports.Take().Pulled);
        pulls.Apply(Asked(whole: true, ("r1", "good")));
        Assert.Equal([("r1", "")], await TakeAsync(1));
        Assert.Equal(2, _pulled.Count);
    }

    private Task PullAsync(ImagePull container, CancellationToken cancellation)
    {
        lock (_pulled)
            _pulled.Add(container.Image);
        return container.Image == "bad" ? throw new IOException("image bad: not found") : Task.CompletedTask;
    }

    private static Assignments Asked(bool whole, params IEnumerable<(string Id, string Image)> pulls) =>
        new() { Whole = whole, PullsSet = true, Pulls = { pulls.Select(p => new ImagePull { ReplicaId = p.Id, Image = p.Image }) } };

    private async Task<IReadOnlyList<(string, string)>> TakeAsync(int count)
    {
        var all = new List<(string, string)>();
        while (all.Count < count)
        {
            Assert.True(await _reports.WaitAsync(
                TimeSpan.FromSeconds(10), TimeProvider.System, TestContext.Current.CancellationToken));
            all.AddRange(_reports.Take().Pulled.Select(p => (p.ReplicaId, p.Error)));
        }
        return [.. all.Order()];
    }
}
