using Orchestrator.Model;
using Orchestrator.Model.Upgrading;
using Xunit;

namespace Orchestrator.Tests.Model.Upgrading;

public sealed class TrialProofTests
{
    private static readonly RunningContainer s_web = new() { Id = "web", Pid = 7, StartTime = 70, AgeMs = 60_000 };

    [Fact]
    public void A_server_must_run_the_new_program_and_have_the_clusters_state()
    {
        var server = new UpgradeMember("s1", "server1", UpgradeRole.Server, new MachinePrograms());
        Assert.Null(Missing(server, New()));
        Assert.Contains("revision 4", Missing(server, New(revision: 4)), StringComparison.Ordinal);
        Assert.Equal("no answer", Missing(server, new UpgradeAnswer { Error = "no answer" }));
        var old = New();
        old.Programs.Current = false;
        Assert.Contains("not started", Missing(server, old), StringComparison.Ordinal);
        old = New();
        old.Programs.Trial.Phase = TrialPhase.TrialReverted;
        Assert.Contains("not started", Missing(server, old), StringComparison.Ordinal);
    }

    [Fact]
    public void An_agent_beside_a_server_may_have_another_data_directory()
    {
        var other = New();
        other.Programs.Trial = new();
        Assert.Null(TrialProof.FindMissing(Agent(), other, 5, [], isPrimary: false));
        other.Programs.Current = false;
        Assert.NotNull(TrialProof.FindMissing(Agent(), other, 5, [], isPrimary: false));
    }

    [Fact]
    public void An_agent_must_have_the_same_processes_in_its_containers()
    {
        Assert.Null(Missing(Agent(s_web), New(s_web)));
        var restarted = s_web.Clone();
        restarted.Pid = 8;
        Assert.Contains("web", Missing(Agent(s_web), New(restarted)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ReplicaState.Running, true)]
    [InlineData(ReplicaState.Failed, true)]
    [InlineData(ReplicaState.Orphaned, true)]
    [InlineData(ReplicaState.Complete, false)]
    [InlineData(ReplicaState.Shutdown, false)]
    public void A_container_may_end_only_if_its_work_is_done(ReplicaState state, bool isLost)
    {
        var replica = new Replica { Id = "web", Observed = new Observed { State = state } };
        Assert.Equal(isLost, TrialProof.FindMissing(Agent(s_web), New(), 5, [replica]) is not null);
    }

    [Fact]
    public void A_container_with_a_successor_elsewhere_will_be_stopped()
    {
        var replica = new Replica { Id = "web", Observed = new Observed { State = ReplicaState.Orphaned } };
        Assert.NotNull(TrialProof.FindMissing(Agent(s_web), New(s_web), 5, [replica]));
    }

    [Fact]
    public void A_container_that_has_just_begun_may_fail()
    {
        var young = s_web.Clone();
        young.AgeMs = 100;
        var replica = new Replica { Id = "web", Observed = new Observed { State = ReplicaState.Failed } };
        Assert.Null(TrialProof.FindMissing(Agent(young), New(), 5, [replica]));
    }

    [Fact]
    public void Only_new_problems_of_connections_count()
    {
        Finding[] before = [Found("a", "vxlan"), Found("b", "disk")];
        Finding[] now = [Found("a", "vxlan"), Found("b", "disk"), Found("b", "vxlan"), Found("c", "clock")];
        Assert.Equal(["b"], TrialProof.NewProblems(before, now).Select(f => f.Machine));
    }

    private static Finding Found(string machine, string subject) => new() { Machine = machine, Subject = subject };

    private static UpgradeMember Agent(params RunningContainer[] containers) =>
        new("n1", "agent1", UpgradeRole.Agent, new MachinePrograms { Containers = { containers } });

    private static UpgradeAnswer New(params RunningContainer[] containers) => New(5, containers);

    private static UpgradeAnswer New(ulong revision, params RunningContainer[] containers) => new()
    {
        Programs = new()
        {
            Current = true,
            Revision = revision,
            Trial = new() { Phase = TrialPhase.TrialRuns },
            Containers = { containers },
        },
    };

    private static string? Missing(UpgradeMember member, UpgradeAnswer now) =>
        TrialProof.FindMissing(member, now, revision: 5, []);
}
