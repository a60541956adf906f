using Xunit;

namespace Orchestrator.Integration;

/// <summary>Tests a server whose clock was wrong by hours when it created the cluster.</summary>
[Slow(Part.Cluster)]
public sealed class ClockTests(Lab lab) : LabTest
{
    // This server is separate from the lab's cluster. It runs in the lab's network, but on none of its hosts.
    private const string Script = """
        fake=$(ls /usr/lib/*/faketime/libfaketimeMT.so.1) && bin=$1 && data=$2 && began=$SECONDS
        serve() { env "$@" "$bin/orcd" server --data-dir "$data" --advertise 10.99.0.254 --api-port 4700 --raft-port 4701 >>"$data/log" 2>&1 & pid=$!; }
        end() { kill "$pid"; wait "$pid"; }
        serve LD_PRELOAD="$fake" FAKETIME="$3" FAKETIME_DONT_FAKE_MONOTONIC=1
        until [ -s "$data/admin.json" ] || [ $((SECONDS - began)) -gt 20 ]; do sleep 0.05; done
        end
        serve CLOCK=right
        ORC_CONTEXT=$data/admin.json "$bin/orc" cluster info; answer=$?
        end
        exit $answer
        """;

    [Theory]
    [InlineData("+5h")]
    [InlineData("-5h")]
    public async Task A_cluster_that_began_with_a_wrong_clock_answers_when_the_clock_is_right(string wrong)
    {
        var bin = SourceTree.Programs;
        var data = Directory.CreateDirectory(Path.Combine(lab.Directory, $"clock{wrong}")).FullName;
        var result = await lab.ScriptAsync("run", "client", "bash", "-c", Script, "clock", bin, data, wrong);
        Assert.True(result.ExitCode == 0, $"{result.Error}\n{await File.ReadAllTextAsync(Path.Combine(data, "log"), TestContext.Current.CancellationToken)}");
    }
}
