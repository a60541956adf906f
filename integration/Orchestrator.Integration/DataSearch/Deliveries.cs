using System.Diagnostics;

namespace Orchestrator.Integration.DataSearch;

/// <summary>Brings an edition to the cluster: from one of two directories of the laptop, or by a commit.</summary>
internal sealed class Deliveries(Lab lab, Client orc) : IDisposable
{
    private const string Source = "infra", Address = "10.99.0.254:8080", Url = $"http://{Address}/cgi-bin/git/{Source}";

    private Process? _forge;
    private string? _followed;

    private string Repository => Path.Combine(lab.Laptop, Source);

    /// <param name="isRepeated">True if the same edition was refused before.</param>
    public async Task<CommandResult> SendAsync(Edition edition, Way way, bool isRepeated)
    {
        if (way != Way.Commit)
            return await ApplyAsync(edition, way == Way.Laptop ? "shop" : "clone/shop");
        if (isRepeated)
            return await orc.RunAsync("git", "deploy", edition.Stack);
        await CommitAsync(edition);
        await FollowAsync(edition.Stack);
        return await orc.RunAsync("git", "sync", Source);
    }

    /// <summary>Ends the source, because its stack is about to get another name or to be removed.</summary>
    public async Task UnfollowAsync()
    {
        if (_followed is not null)
            await orc.RunAsync("git", "rm", Source);
        _followed = null;
    }

    public void Dispose()
    {
        _forge?.Kill(entireProcessTree: true);
        _forge?.Dispose();
    }

    private async Task<CommandResult> ApplyAsync(Edition edition, string directory)
    {
        var file = $"{Directory.CreateDirectory(Path.Combine(lab.Laptop, directory)).FullName}/compose.yaml";
        await File.WriteAllTextAsync(file, edition.Text);
        return await orc.RunAsync("apply", "-f", file);
    }

    private async Task FollowAsync(string stack)
    {
        if (_followed == stack)
            return;
        _followed = stack;
        await orc.RunAsync("stack", "allow", stack, $"path:{Journal.Mount}");
        await orc.RunAsync("git", "add", Url, "--every", "1h", "--stack", stack, "--adopt", stack);
    }

    private async Task CommitAsync(Edition edition)
    {
        if (_forge is null)
            await StartForgeAsync();
        await File.WriteAllTextAsync(Path.Combine(Repository, "compose.yaml"), edition.Text);
        await GitAsync("add", "-A");
        await GitAsync("-c", "user.name=T", "-c", "user.email=t@example.com", "commit", "--allow-empty", "-m", "Edit");
    }

    private async Task StartForgeAsync()
    {
        var scripts = Directory.CreateDirectory(Path.Combine(lab.Directory, "www/cgi-bin")).FullName;
        await File.WriteAllTextAsync(
            $"{scripts}/git",
            $"#!/bin/sh\nGIT_PROJECT_ROOT={lab.Laptop} GIT_HTTP_EXPORT_ALL=1 exec git http-backend\n");
        (await TestCommands.RunAsync("chmod", ["+x", $"{scripts}/git"])).Succeeded();
        Directory.CreateDirectory(Repository);
        await GitAsync("init", "-b", "main");
        await GitAsync("config", "uploadpack.allowFilter", "true");
        await GitAsync("config", "uploadpack.allowAnySHA1InWant", "true");
        _forge = TestCommands.Start(
            Lab.Script,
            ["run", lab.Directory, "client", "busybox", "httpd", "-f", "-p", Address, "-h", $"{scripts}/.."]);
        await Client.WithinAsync(
            10, async () => (await lab.ScriptAsync("run", "client", "git", "ls-remote", Url)).ExitCode == 0);
    }

    private async Task GitAsync(params string[] arguments) =>
        (await TestCommands.RunAsync("env", ["GIT_CONFIG_GLOBAL=/dev/null", "git", "-C", Repository, .. arguments]))
        .Succeeded();
}
