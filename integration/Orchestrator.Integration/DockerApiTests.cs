using Xunit;

namespace Orchestrator.Integration;

public sealed class DockerApiTests
{
    [Fact]
    [AfterGate]
    public async Task The_Docker_CLI_runs_containers_and_a_stack_whose_socket_survives_the_agent()
    {
        await RunAsync("short");
        Assert.SkipWhen(Path.Exists("/var/run/docker.sock"), "this machine has Docker, so no service got our socket");
    }

    [Fact, Slow(Part.Peers)]
    public Task Bad_requests_get_Dockers_answers_and_leave_nothing_behind() => RunAsync("faults");

    [Fact, Slow(Part.Peers)]
    public Task A_counting_program_counts_on_after_its_restore() => RunAsync("checkpoint");

    [Fact, Slow(Part.Peers)]
    public Task Compose_Testcontainers_act_Traefik_and_Prometheus_work_unchanged() => RunAsync("clients");

    [Fact, Slow(Part.Peers)]
    public Task The_default_builder_bake_Compose_and_devcontainer_build_images() => RunAsync("buildkit");

    [Fact, Slow(Part.Peers)]
    public Task Links_health_logs_events_and_inspections_are_as_in_Docker() => RunAsync("course");

    [Fact, Slow(Part.Peers)]
    public Task A_stack_from_docker_equals_that_from_orc_on_six_machines() => RunScriptAsync("swarm.sh");

    [Fact, Slow(Part.Peers)]
    public Task A_Swarm_and_Compose_projects_move_in_with_all_their_rows() =>
        RunScriptAsync("migrate.sh", $"/tmp/orc-migrate-{Guid.NewGuid():N}"[..25]);

    [Fact, Slow(Part.Peers)]
    public Task Containers_with_random_options_are_equal_after_a_move_or_the_difference_was_named() =>
        RunScriptAsync("random-moves.sh", $"/tmp/orc-random-{Guid.NewGuid():N}"[..25]);

    private static Task RunAsync(string name) => RunScriptAsync("run.sh", name);

    private static async Task RunScriptAsync(string script, params string[] arguments)
    {
        Lab.NeedsRoot();
        TestCommands.SetLimit(TimeSpan.FromMinutes(10));
        (await TestCommands.RunAsync(
            Path.Combine(SourceTree.Root, "integration/docker", script), arguments,
            new Dictionary<string, string> { ["ORC_BIN"] = SourceTree.Programs })).Succeeded();
    }
}
