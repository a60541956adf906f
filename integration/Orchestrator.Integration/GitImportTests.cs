using Xunit;

namespace Orchestrator.Integration;

/// <summary>A repository whose stacks need variables, permits and each other is imported from a real Gitea.</summary>
public sealed class GitImportTests(Lab lab) : LabTest
{
    private const string Idle = $"image: '{GiteaRepository.Base}', command: sleep 1d, stop_signal: SIGKILL";

    [Fact, Slow(Part.Cluster)]
    public async Task The_stacks_start_after_one_review_and_share_their_files()
    {
        await using var git = await GiteaRepository.StartAsync(lab, Name);
        WriteStacks(git);
        await git.PushAsync("Add the stacks");
        await git.AddOverSshAsync("--directory", "stacks/*", "--stack", $"{Name}-");

        var review = (await git.OrcAsync("review")).Succeeded();
        Assert.Matches(@"variable +PASSWORD[\s\S]*permit +cap:NET_ADMIN", review);
        git.Write("README.md", "text");
        var commit = await git.PushAsync("Explain");
        (await git.OrcAsync("sync")).Refused();
        await git.AwaitStatusesAsync(commit, StatusesOf("failure"));

        (await lab.TypeAsync("PASSWORD=hunter2", "git", "variables", "set", Name, "-")).Succeeded();
        (await lab.OrcAsync(review[review.IndexOf("git grant", StringComparison.Ordinal)..].Split('\n')[0].Split(' ')))
            .Succeeded();
        (await git.OrcAsync("sync")).Succeeded();

        await git.AwaitStatusesAsync(commit, StatusesOf("success"));
        await AddSecondWriterAsync(git);
        (await lab.OrcAsync("exec", $"{Name}-app/app", "--", "sh", "-c", "echo $WORD >/media/word")).Succeeded();
        Assert.Equal("hunter2\n", (await lab.OrcAsync("exec", $"{Name}-edge/proxy", "cat", "/media/word")).Succeeded());
    }

    private static async Task AddSecondWriterAsync(GiteaRepository git)
    {
        git.Write("stacks/more/compose.yaml", $"services:\n  more: {{ {Idle}, volumes: ['../../media:/media'] }}");
        await git.PushAsync("Add a second writer");
        (await git.OrcAsync("sync")).Succeeded();
    }

    private string[] StatusesOf(string state) =>
        [$"orc/{Name} success", $"orc/{Name}-app {state}", $"orc/{Name}-edge {state}"];

    private void WriteStacks(GiteaRepository git)
    {
        git.Write("media/.gitkeep", "");
        git.Write("stacks/app/compose.yaml", $$"""
            services:
              app: { {{Idle}}, user: '1000', environment: [WORD=$PASSWORD], volumes: ['../../media:/media'] }
            networks:
              default: {name: {{Name}}-shared, external: true}
            """);
        git.Write("stacks/edge/compose.yaml", $$"""
            services:
              proxy: { {{Idle}}, cap_add: [NET_ADMIN], volumes: ['../../media:/media:ro'] }
            networks:
              default: {name: {{Name}}-shared}
            """);
    }
}
