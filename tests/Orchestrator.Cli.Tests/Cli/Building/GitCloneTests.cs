using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.FileProviders;
using Microsoft.Extensions.FileProviders.Physical;
using Microsoft.Extensions.Logging;
using Orchestrator.Cli;
using Orchestrator.Cli.Building;
using Orchestrator.Dockerfiles.Ignoring;
using Xunit;

namespace Orchestrator.Tests.Cli.Building;

/// <summary>Clones repositories from a git server on loopback.</summary>
public sealed class GitCloneTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-git-test-").FullName;
    private readonly Process _server;
    private readonly int _port = TestPorts.Next();

    public GitCloneTests()
    {
        Run("git init -q -b main app && cd app && mkdir docker && echo 'FROM base' > docker/Dockerfile && ln -s / out"
            + " && git add . && git -c user.name=a -c user.email=a@b commit -qm 1 && git tag v1"
            + " && echo x > new && git add . && git -c user.name=a -c user.email=a@b commit -qm 2");
        _server = Process.Start("git", [
            "daemon", "--listen=127.0.0.1", $"--port={_port}", "--export-all", $"--base-path={_directory}",
            "--reuseaddr", _directory,
        ]);
    }

    public void Dispose()
    {
        _server.Kill(entireProcessTree: true);
        _server.WaitForExit();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData("", "docker docker/Dockerfile new out")]
    [InlineData("#v1", "docker docker/Dockerfile out")]
    [InlineData("#v1:docker", "Dockerfile")]
    public async Task A_repository_is_a_build_context(string fragment, string files)
    {
        using var clone = await CloneAsync(fragment);
        Assert.Equal(files, string.Join(' ', clone.Read(IgnoreRules.None).Files.Select(f => f.Path.ToStringUtf8())));
    }

    [Fact]
    public async Task A_web_server_without_gits_protocol_is_enough()
    {
        Run("git clone -q --bare app app.git && git -C app.git update-server-info");
        var builder = Microsoft.AspNetCore.Builder.WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using var host = builder.Build();
        host.Urls.Add("http://127.0.0.1:0");
        host.UseStaticFiles(new StaticFileOptions
        {
            FileProvider = new PhysicalFileProvider(_directory, ExclusionFilters.None), ServeUnknownFileTypes = true,
        });
        await host.StartAsync(TestContext.Current.CancellationToken);
        using var clone = await GitClone.MakeAsync(
            $"{host.Urls.Single()}/app.git#v1:docker", false, "", TestContext.Current.CancellationToken);
        Assert.Equal("FROM base\n", clone.ReadText("Dockerfile"));
    }

    [Fact]
    public async Task Links_cannot_lead_out_of_the_repository()
    {
        using var clone = await CloneAsync("");
        Assert.Null(clone.ReadText("out/etc/passwd"));
        Assert.Equal("FROM base\n", clone.ReadText("out/docker/Dockerfile"));
    }

    [Fact]
    public async Task A_missing_branch_is_named() => Assert.Contains(
        "nowhere", (await Assert.ThrowsAsync<RefusedException>(() => CloneAsync("#nowhere"))).Message,
        StringComparison.Ordinal);

    [Fact]
    public void The_password_of_an_address_does_not_get_into_the_image()
    {
        Run("cd app && git remote add origin https://me:hidden@127.0.0.1/app.git"
            + " && git config submodule.a.url https://me:hidden@127.0.0.1/a.git"
            + " && git config submodule.b.url me@127.0.0.1:b.git");
        GitClone.RemoveLogin(Path.Combine(_directory, "app", ".git"), "https://me:hidden@127.0.0.1/app.git");
        Run("cd app && ! grep -r hidden .git && test $(git remote get-url origin) = https://127.0.0.1/app.git"
            + " && test $(git config submodule.b.url) = me@127.0.0.1:b.git");
    }

    private async Task<GitClone> CloneAsync(string fragment)
    {
        await Wait.UntilAsync(() => TestPorts.IsListening(_port));
        return await GitClone.MakeAsync(
            $"git://127.0.0.1:{_port}/app{fragment}", false, "", TestContext.Current.CancellationToken);
    }

    private void Run(string command)
    {
        using var shell = Process.Start(
            new ProcessStartInfo("sh", ["-ec", command]) { WorkingDirectory = _directory })!;
        shell.WaitForExit();
        Assert.Equal(0, shell.ExitCode);
    }
}
