using Orchestrator.Engine.Building.Caching;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Oci;
using Orchestrator.Tests.Engine.Images;
using Xunit;

namespace Orchestrator.Tests.Engine.Building;

public sealed class StepCacheTests : IDisposable
{
    private readonly TemporaryStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_clean_up_can_run_while_a_result_is_looked_up()
    {
        var directory = Path.Combine(_store.Root, "build");
        var cache = new StepCache(
            _store.Store, Path.Combine(directory, "steps"), new FlushMark(directory), TimeProvider.System);
        var key = Digest.Of("step"u8);
        cache.Put(key, new StepResult { Created = DateTimeOffset.UnixEpoch });
        var isCleaned = false;
        var cleanUp = new Thread(_store.Store.RemoveUnneeded) { IsBackground = true };
        var found = cache.Find(key, _ =>
        {
            cleanUp.Start();
            isCleaned = cleanUp.Join(TimeSpan.FromSeconds(20));
        });
        Assert.NotNull(found);
        Assert.True(isCleaned);
    }
}
