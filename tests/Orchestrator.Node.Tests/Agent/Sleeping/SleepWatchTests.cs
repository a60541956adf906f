using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Sleeping;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Sleeping;

/// <summary>Tests the order of rules, looks and reports. Each look ends when the test gives its result.</summary>
public sealed class SleepWatchTests : IUseSearch, IAsyncDisposable
{
    private const string Id = "shop/web";

    private static readonly Findings s_nothing = new Findings([], [], []);

    private readonly Channel<TaskCompletionSource<Findings?>> _looks =
        Channel.CreateUnbounded<TaskCompletionSource<Findings?>>();
    private readonly CancellationTokenSource _stop = new CancellationTokenSource();
    private readonly SleepWatch _watch;
    private readonly Task _running;
    private volatile string[] _called = [];

    public SleepWatchTests()
    {
        _watch = new SleepWatch(this, () => { }, TimeProvider.System, NullLogger.Instance);
        _running = _watch.RunAsync(_stop.Token);
    }

    [Fact]
    public async Task Only_a_look_after_the_new_rules_lets_a_drowsy_service_stop()
    {
        await SetAsync(SleepPhase.Waking, 1);
        var rules = new TaskCompletionSource<bool>();
        var following = _watch.FollowAsync([Put(SleepPhase.Drowsy, 2)], () => rules.Task);
        (await NextLookAsync()).SetResult(s_nothing);
        await SetAsync(SleepPhase.Awake, 1, "shop/other");
        var early = await NextLookAsync();
        rules.SetResult(true);
        await following;

        early.SetResult(s_nothing);
        var late = await NextLookAsync();
        Assert.DoesNotContain(Id, _watch.Report.Idle.Keys);
        late.SetResult(s_nothing);
        await Wait.UntilAsync(() => _watch.Report.Idle.GetValueOrDefault(Id) == 2);
    }

    [Fact]
    public async Task The_open_request_of_a_monitor_delays_the_stop_without_waking()
    {
        await SetAsync(SleepPhase.Drowsy, 2);
        (await NextLookAsync()).SetResult(s_nothing with { Monitored = [Id] });
        var next = await NextLookAsync();
        Assert.Equal(new SleepReport(), _watch.Report);
        next.SetResult(s_nothing);
        await Wait.UntilAsync(() => _watch.Report.Idle.ContainsKey(Id));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Use_or_a_failed_look_brings_a_drowsy_service_back(bool hasFailed)
    {
        await SetAsync(SleepPhase.Drowsy, 2);
        (await NextLookAsync()).SetResult(hasFailed ? null : s_nothing with { Used = [Id] });
        await NextLookAsync();
        Assert.Equal(new SleepReport { Wanted = { Id } }, _watch.Report);
    }

    [Fact]
    public async Task A_call_wakes_without_the_kernels_notices_and_while_a_look_hangs()
    {
        await SetAsync(SleepPhase.Asleep, 3);
        await NextLookAsync();
        _called = [Id];
        await Wait.UntilAsync(() => _watch.Report.Wanted.Contains(Id));
        await _watch.FollowAsync([new Assignments { Whole = true }], () => Task.FromResult(true));
        Assert.Equal(new SleepReport(), _watch.Report);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    Task IUseSearch.NoticeCallsAsync(Action called) => throw new IOException("no log");

    Task<IReadOnlyList<string>> IUseSearch.TakeCalledAsync() => Task.FromResult<IReadOnlyList<string>>(_called);

    Task<Findings?> IUseSearch.LookAsync(IReadOnlyCollection<string> serviceIds)
    {
        var look = new TaskCompletionSource<Findings?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _looks.Writer.TryWrite(look);
        return look.Task.WaitAsync(_stop.Token);
    }

    private static Assignments Put(SleepPhase phase, ulong revision, string id = Id) => new Assignments
    {
        PutEndpoints =
        {
            new ServiceEndpoint
            {
                ServiceId = id, Sleep = new SleepSpec { AfterMs = 60_000 },
                SleepState = new SleepState { Phase = phase, Revision = revision },
            },
        },
    };

    private Task<bool> SetAsync(SleepPhase phase, ulong revision, string id = Id) =>
        _watch.FollowAsync([Put(phase, revision, id)], () => Task.FromResult(true));

    private Task<TaskCompletionSource<Findings?>> NextLookAsync() =>
        _looks.Reader.ReadAsync(_stop.Token).AsTask().WaitAsync(Wait.Limit, _stop.Token);
}
