using Xunit;

namespace Orchestrator.Integration;

public sealed class DockerApiTests
{
    [Fact]
    public Task The_Docker_CLI_runs_containers_and_a_stack_whose_socket_survives_the_agent() => RunAsync("short");

    [Fact, Slow(Part.Peers)]
    public Task Bad_requests_get_Dockers_answers_and_leave_nothing_behind() => RunAsync("faults");

    [Fact, Slow(Part.Peers)]
    public Task A_counting_program_counts_on_after_its_restore() => RunAsync("checkpoint");

    [Fact, Slow(Part.Peers)]
    public Task Compose_Testcontainers_act_Traefik_and_Prometheus_work_unchanged() => RunAsync("clients");

    private static async Task RunAsync(string name)
    {
        Lab.NeedsRoot();
        TestCommands.SetLimit(TimeSpan.FromMinutes(10));
        (await TestCommands.RunAsync(
            Path.Combine(SourceTree.Root, "integration/docker/run.sh"), [name],
            new Dictionary<string, string> { ["ORC_BIN"] = SourceTree.Programs })).Succeeded();
    }
}
