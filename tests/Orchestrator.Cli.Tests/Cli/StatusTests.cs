using Orchestrator.Cli.Daily;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class StatusTests
{
    private readonly ManualTime _time = new ManualTime();
    private readonly ClusterUpdate _seen = new ClusterUpdate();
    private readonly ExamineResponse _known = new ExamineResponse();
    private readonly GetClusterInfoResponse _info = new GetClusterInfoResponse();

    public StatusTests()
    {
        _info.Servers.Add(new ServerMember { Id = "s", Hostname = "one" });
        foreach (var name in "one two".Split(' '))
            _seen.Nodes.Add(new Node
            {
                Id = name, Hostname = name, Status = NodeStatus.NodeReady,
                Description = new NodeDescription { Address = "10.0.0.1" },
            });
        Add("shop", "web").Service.Spec.Ports.Add(new PortSpec { Published = 8080, Target = 80 });
        Add("blog", "db");
        _known.Backups.Add(new DataBackup { NewestMs = 1 });
        _time.Advance(TimeSpan.FromMinutes(200));
    }

    private ClusterStatus Status => ClusterStatus.Of(_seen, _info, new AlertBook(), _known);

    [Fact]
    public void A_sound_cluster_fits_on_one_screen() => Assert.Equal("""
        MACHINE  ROLE            STATE
        one      server, worker  ready
        two      worker          ready

        STACK  STATE    SERVICES  ADDRESSES
        blog   running  1/1
        shop   running  1/1       10.0.0.1:8080

        Backups: all are at most 3 h old

        Everything is fine.

        """, Write(Status));

    [Theory, InlineData(BackupGap.Placeholder, 0), InlineData(BackupGap.Unscheduled, 1), InlineData(BackupGap.None, 0)]
    public void Each_gap_of_the_backups_is_counted(BackupGap gap, long newestMs)
    {
        _known.Backups.Add(new DataBackup { Kind = SavedKind.Volume, Gap = gap, NewestMs = newestMs });
        _known.Backups.Add(new DataBackup { Kind = SavedKind.Volume, Gap = BackupGap.LeftOut });

        Assert.Contains("Backups: at most 3 h old, but 1 of 2 are missing", Write(Status));
    }

    [Theory, InlineData(0, "Forecast"), InlineData(5, "Forecast from 5 m ago")]
    public void The_forecast_is_one_line_and_no_problem(int minutes, string label)
    {
        var atMs = _time.GetUtcNow().AddMinutes(-minutes).ToUnixTimeMilliseconds();
        _known.Survival = new Survival { Summary = "without two, blog/db would stop", AtMs = atMs };

        Assert.EndsWith($"\n{label}: without two, blog/db would stop\n\nEverything is fine.\n", Write(Status));
        var json = StatusJson.Of(Status);
        Assert.Equal((true, false), ((bool)json["ok"]!, (bool)json["forecast"]!["survives"]!));
    }

    [Fact]
    public void A_service_that_is_down_is_a_problem_even_before_its_alert()
    {
        _seen.Services[1].Condition = ServiceCondition.ConditionDown;

        Assert.EndsWith("✘ blog/db is down\n  → `orc ps blog` shows why\n\n1 problem found.\n", Write(Status));
        Assert.False((bool)StatusJson.Of(Status)["ok"]!);
    }

    [Fact]
    public void An_alert_whose_problem_is_over_counts_only_for_a_user_without_findings()
    {
        var finding = new Finding { Subject = "disk", Machine = "one", Problem = "the disk is nearly full" };
        var alerts = new AlertBook { Alerts = { new Alert { Finding = finding } } };

        Assert.Empty(ClusterStatus.Of(_seen, _info, alerts, _known).Problems);
        Assert.Equal([finding], ClusterStatus.Of(_seen, _info, alerts, null).Problems);
    }

    [Fact]
    public void A_stack_shows_its_services_and_mentions_the_problems_of_others()
    {
        _known.Findings.Add(new Finding { Stack = "blog", Problem = "it fails" });

        Assert.Equal("""
            Stack shop

            SERVICE  STATE    REPLICAS  IMAGE  ADDRESSES
            web      running  2/2       web:1  10.0.0.1:8080

            Machines: 2 of 2 ready

            Stack shop is fine. Other stacks have 1 problem; see `orc status --all`.

            """, Write(Status.Narrow("shop")));
    }

    [Fact]
    public void A_long_problem_is_wrapped_and_not_cut()
    {
        _known.Findings.Add(new Finding { Problem = string.Join(' ', Enumerable.Repeat("word", 40)), Remedy = "act" });

        var text = Write(Status);

        Assert.All(text.Split('\n'), line => Assert.InRange(line.Length, 0, 79));
        Assert.Equal(40, text.Split("word").Length - 1);
    }

    private string Write(ClusterStatus status) => new StatusText(status, _time, 80).Write();

    private ServiceStatus Add(string stack, string name)
    {
        var spec = new ServiceSpec { Container = new ContainerSpec { Image = $"registry.test/{name}:1" } };
        _seen.Services.Add(new ServiceStatus
        {
            Service = new Service { Id = $"{stack}/{name}", Stack = stack, Name = name, Spec = spec },
            Condition = ServiceCondition.ConditionRunning, Asked = 2, Serving = 2,
        });
        return _seen.Services[^1];
    }
}
