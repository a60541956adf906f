using Orchestrator.Engine.Volumes;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Xunit;

namespace Orchestrator.Tests.Agent.Local.UseCases;

public sealed class MachineVolumesTests : IDisposable
{
    private static readonly Dictionary<string, string> s_none = [];

    private readonly string _directory;
    private readonly LocalEvents _events = new();
    private readonly List<string> _used = [];
    private readonly VolumeStore _store;
    private readonly MachineVolumes _volumes;

    public MachineVolumesTests()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        _directory = Directory.CreateTempSubdirectory("orc-volumes-").FullName;
        _store = new VolumeStore(Path.Combine(_directory, "volumes"));
        _volumes = new MachineVolumes(_store, _events, v => _used.Contains(v) ? ["web"] : [], TimeProvider.System);
    }

    public void Dispose() => FileTree.Delete(_directory);

    [Fact]
    public async Task A_volume_is_created_once_and_removed_when_no_container_uses_it()
    {
        using var events = _events.Listen(0);
        var labels = new Dictionary<string, string> { ["tier"] = "back" };
        Assert.Equal("back", _volumes.Create("data", labels, s_none).Labels["tier"]);
        Assert.Equal("back", _volumes.Create("data", s_none, s_none).Labels["tier"]);
        _used.Add("data");
        var refusal = await Assert.ThrowsAsync<LocalRefusal>(() => _volumes.RemoveAsync("data", force: true));
        Assert.Equal(
            (LocalRefusalKind.Conflict, "volume data is in use by web; remove them first"),
            (refusal.Kind, refusal.Message));
        _used.Clear();
        await _volumes.RemoveAsync("data", force: false);
        Assert.Equal(LocalRefusalKind.NotFound, Assert.Throws<LocalRefusal>(() => _volumes.Inspect("data")).Kind);
        Assert.Equal("data", (await _volumes.RemoveAsync("data", force: true)).Name);
        var told = await events.ReadAsync(LocalEvents.NowNs, TestContext.Current.CancellationToken)
            .Select(e => e.Action).ToListAsync(TestContext.Current.CancellationToken);
        Assert.Equal(["create", "destroy"], told);
    }

    [Fact]
    public void Filters_choose_volumes()
    {
        _volumes.Create("a", new Dictionary<string, string> { ["tier"] = "back" }, s_none);
        _volumes.Create("b", s_none, s_none);
        _used.Add("a");
        Assert.Equal(["a", "b"], List());
        Assert.Equal(["a"], List("label=tier"));
        Assert.Equal(["b"], List("name=b"));
        Assert.Equal(["b"], List("dangling=true"));
        Assert.Equal(["a"], List("dangling=false"));
    }

    [Fact]
    public async Task A_prune_leaves_named_and_used_volumes()
    {
        var (unused, used) = (_volumes.Create("", s_none, s_none), _volumes.Create("", s_none, s_none));
        _volumes.Create("named", s_none, s_none);
        _used.Add(used.Name);
        File.WriteAllText(Path.Combine(unused.Path, "file"), "12345");
        Assert.Empty((await _volumes.PruneAsync(all: true, ["until=24h"])).Names);
        var pruned = await _volumes.PruneAsync(all: false, []);
        Assert.Equal([unused.Name], pruned.Names);
        Assert.InRange(pruned.Bytes, 5, 1 << 20);
        Assert.Equal(["named"], (await _volumes.PruneAsync(all: true, [])).Names);
        Assert.Equal([used.Name], List());
    }

    [Fact]
    public async Task A_prune_puts_the_files_into_the_trash()
    {
        File.WriteAllText(Path.Combine(_volumes.Create("named", s_none, s_none).Path, "rows"), "orders");

        await _volumes.PruneAsync(all: true, []);

        var kept = Assert.Single(_store.ReplacedFiles.List());
        Assert.Equal("named", kept.Volume);
        Assert.Equal("orders", File.ReadAllText($"{_store.ReplacedFiles.PathOf(kept.Id)}/rows"));
        Assert.Empty(List());
    }

    [Fact]
    public async Task A_wrong_time_is_refused_also_without_volumes()
    {
        var refusal = await Assert.ThrowsAsync<LocalRefusal>(() => _volumes.PruneAsync(all: false, ["until=xx"]));
        Assert.StartsWith("time \"xx\": expected a duration", refusal.Message, StringComparison.Ordinal);
    }

    private IEnumerable<string> List(params string[] filters) => _volumes.List(filters).Select(v => v.Name);
}
