using Xunit;

namespace Orchestrator.Integration;

/// <summary>Writes rows into real databases during updates, moves and failures. No acknowledged row may be lost, and
/// two servers must never run on one volume.</summary>
[Slow(Part.Cluster)]
public sealed class PostgresTests(Lab lab) : LabTest
{
    private const int MinutesMax = 5;
    private const string First = "agent1", Second = "agent2";
    private readonly int _stablePort = TestPorts.Next(), _boundPort = TestPorts.Next();

    /// <summary>
    /// All services need a node with a label, so that each step affects them. A server locks the volume before it
    /// starts. A second server on the same volume leaves a file there.
    /// </summary>
    private string Compose(int version) => $$"""
        name: {{Name}}
        x-server: &server
          image: {{Lab.Registry}}/postgres:1
          command:
            - sh
            - -c
            - |
              cd /pg; exec 9>>lock; flock -n 9 || echo "two servers" >>overlap
              chown postgres .
              as_postgres="/usr/bin/setpriv --reuid 70 --regid 70 --clear-groups" bin=/usr/lib/postgresql/15/bin
              [ -d data ] || { rm -rf new; $$as_postgres $$bin/initdb -D new --auth trust --locale C && echo 'host all all all trust' >>new/pg_hba.conf && mv new data; }
              exec $$as_postgres $$bin/postgres -D data -h '*' -k '' -c jit=off
          environment: {VERSION: "{{version}}"}
          stop_signal: SIGINT
          stop_grace_period: 10s
          healthcheck: {test: [CMD, /usr/lib/postgresql/15/bin/pg_isready, -h, 127.0.0.1], interval: 2s, start_interval: 200ms, start_period: 30s}
        services:
          plain:
            <<: *server
            volumes: ["plain:/pg"]
            ports: ["{{Port}}:5432"]
            deploy: {placement: {constraints: [node.labels.pg==yes]}, update_config: {order: start-first} }
          stable:
            <<: *server
            volumes: ["stable:/pg"]
            ports: ["{{_stablePort}}:5432"]
            x-orc-identity: stable
            x-orc-fence-after: 10s
            deploy: {placement: {constraints: [node.labels.pg==yes]} }
          bound:
            <<: *server
            volumes: ["./{{Name}}:/pg"]
            ports: ["{{_boundPort}}:5432"]
            deploy: {placement: {constraints: [node.labels.pg==yes]} }
        volumes: {plain: , stable: }
        """;

    [Fact(Timeout = MinutesMax * 60_000), DetectsFailures]
    public async Task No_acknowledged_row_is_lost_through_updates_drains_moves_cut_cables_and_lost_nodes()
    {
        (await lab.ScriptAsync("push", "postgres:1", Lab.ImageFile("postgres"), "--cmd", "sh")).Succeeded();
        (await lab.OrcAsync("node", "label", First, "pg=yes")).Succeeded();
        (await lab.ApplyAsync(Compose(1), "--timeout", "60s")).Succeeded();
        DatabaseWriter[] writers =
            [new(lab, "plain", Port), new(lab, "stable", _stablePort), new(lab, "bound", _boundPort)];
        await Task.WhenAll(writers.Select(w => w.StartAsync()));
        try
        {
            await RunStepsAsync(writers).WaitAsync(TestContext.Current.CancellationToken);
        }
        finally
        {
            await Task.WhenAll(writers.Select(w => w.StopAsync()));
        }
        foreach (var writer in writers)
            await CheckAsync(writer);
        await CleanUpAsync();
    }

    private async Task RunStepsAsync(DatabaseWriter[] writers)
    {
        await StepAsync("an update", writers, async () => (await lab.ApplyAsync(Compose(2), "--timeout", "60s")).Succeeded());
        await StepAsync("a drain", writers, MoveAsync);
        await StepAsync("a cable cut for seven seconds", writers, async () =>
        {
            (await lab.ScriptAsync("cut", Second)).Succeeded();
            await Task.Delay(7000, TestContext.Current.CancellationToken);
            (await lab.ScriptAsync("heal", Second)).Succeeded();
        });
        await StepAsync("a cable cut until the lease is over", writers, async () =>
        {
            (await lab.ScriptAsync("cut", Second)).Succeeded();
            await Wait.UntilAsync("the stable server to stop", async () => await ServersAsync() == 2);
            (await lab.ScriptAsync("heal", Second)).Succeeded();
        });
        await StepAsync("a machine without power", writers, async () =>
        {
            (await lab.ScriptAsync("power-off", Second)).Succeeded();
            await Wait.UntilAsync("the node to be down", async () => await StatusAsync(Second) == "NODE_DOWN");
            (await lab.ScriptAsync("heal", Second)).Succeeded();
            (await lab.ScriptAsync("start", Second)).Succeeded();
        });
    }

    private async Task MoveAsync()
    {
        (await lab.OrcAsync("node", "label", Second, "pg=yes")).Succeeded();
        (await lab.OrcAsync("node", "drain", First)).Succeeded();
    }

    /// <summary>Runs a step, and waits until all databases accept rows again.</summary>
    private async Task StepAsync(string what, DatabaseWriter[] writers, Func<Task> happens)
    {
        var before = writers.Sum(w => w.Acknowledged);
        await happens();
        var marks = writers.Select(w => w.Acknowledged).ToArray();
        await Wait.UntilAsync($"all databases to take rows after {what}", () =>
            Task.FromResult(writers.Zip(marks).All(w => w.First.Acknowledged > w.Second + 5)));
        lab.Report($"{what}: {writers.Sum(w => w.Acknowledged) - before} rows");
    }

    private async Task CheckAsync(DatabaseWriter writer)
    {
        var rows = (await writer.QueryAsync("select n from written order by n")).Split('\n', StringSplitOptions.RemoveEmptyEntries).ToHashSet();
        var acknowledged = writer.AcknowledgedRows();
        Assert.NotEmpty(acknowledged);
        Assert.Empty(acknowledged.Except(rows));
        (await lab.OrcAsync("exec", $"{Name}/{writer.Service}.1", "test", "!", "-e", "/pg/overlap")).Succeeded();
    }

    /// <summary>Counts the stack's database servers on the second agent by their processes, without asking the control
    /// plane.</summary>
    private async Task<int> ServersAsync()
    {
        var prefix = (await File.ReadAllTextAsync(Path.Combine(lab.Directory, "prefix"))).Trim();
        var found = await TestCommands.RunAsync("sh", [
            "-c", $"find /sys/fs/cgroup -path '*/{prefix}-{Second}/*' -name cgroup.procs -exec cat {{}} + "
                + "2>/dev/null | sort -u | xargs -r ps -o args= -p | grep -c 'postgres -D data'",
        ]);
        return int.Parse(found.Output);
    }

    private async Task<string> StatusAsync(string host) =>
        (await lab.OrcListAsync("node", "ls")).Where(n => Lab.Text(n!, "hostname") == host).Select(n => Lab.Text(n!, "status")).Single();

    private async Task CleanUpAsync()
    {
        await lab.RemoveStackAsync(Name);
        (await lab.OrcAsync("node", "activate", First)).Succeeded();
        foreach (var host in (string[])[First, Second])
            (await lab.OrcAsync("node", "label", host, "pg-")).Succeeded();
        (await lab.OrcAsync("volume", "prune", "--cluster", "--force")).Succeeded();
    }
}
