using System.Text;
using Orchestrator.Cli;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Hosting;
using Orchestrator.Compose;
using Orchestrator.Model;
using Orchestrator.Tests.Control;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Cli;

/// <summary>Exports a stack from a real server, and applies the file where its project is missing.</summary>
[AfterGate]
public sealed class ExportCommandTests : IAsyncLifetime
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-export-");
    private ServerGroup _group = null!;
    private FakeRegistry _registry = null!;

    private ServiceSpec Web => _group.Servers[0].Store.State.Services["shop/web"].Spec;

    public async ValueTask InitializeAsync()
    {
        (_group, _registry) = (await ServerGroup.StartAsync(1), await FakeRegistry.StartAsync());
        await Wait.UntilAsync(() => _group.Servers[0].Store.State.FormatLevel == FormatLevel.Newest);
    }

    public async ValueTask DisposeAsync()
    {
        await _group.DisposeAsync();
        await _registry.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task An_exported_file_needs_nothing_of_its_project()
    {
        await ApplyProjectAsync();
        var before = Web;
        var export = (await OrcAsync("stack", "export", "shop")).Output;
        Directory.Delete(Path.Combine(_directory.FullName, "shop"), recursive: true);
        _registry.HasMovedTag = true;

        var again = await OrcAsync("apply", "-d", "-f", Write("shop/exported.yaml", export));

        Assert.Equal((0, "stack shop: nothing changes\n", ""), again);
        Assert.Equal(before, Web);
        Assert.NotNull(before.Container.Mounts[0].Files);
        Assert.DoesNotContain("zq9x", export, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_relative_path_is_sent_beside_the_kept_ones()
    {
        await ApplyProjectAsync();
        var kept = Web.Container.Mounts[0];
        var export = (await OrcAsync("stack", "export", "shop")).Output;
        Write("other/new.conf", "new");

        var edited = export.Replace("    volumes:\n", "    volumes:\n      - ./new.conf:/new:ro\n");
        Assert.Equal(0, (await OrcAsync("apply", "-d", "-f", Write("other/exported.yaml", edited))).ExitCode);

        Assert.Equal(kept, Web.Container.Mounts[0]);
        Assert.NotNull(Web.Container.Mounts[1].Files);
    }

    [Fact]
    public async Task An_apply_can_expect_a_revision()
    {
        var file = await ApplyProjectAsync();
        var revision = _group.Servers[0].Store.State.Stacks["shop"].Revision;

        var taken = await OrcAsync("apply", "-d", "-f", file, "--expect-revision", "0");
        var expected = await OrcAsync("apply", "-d", "-f", file, "--expect-revision", $"{revision}");

        Assert.Equal((1, 0), (taken.ExitCode, expected.ExitCode));
        Assert.Contains("stack shop exists already, and context:someone", taken.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_schema_is_printed() =>
        Assert.Equal((0, ComposeSchema.Read(), ""), await OrcAsync("compose", "schema"));

    private async Task<string> ApplyProjectAsync()
    {
        Write("shop/site/index.html", "hello");
        Write("shop/key", "zq9x");
        Write("shop/web.env", "MODE=production");
        Write("shop/seccomp.json", "{\n  \"defaultAction\": \"SCMP_ACT_ALLOW\"\n}\n");
        var file = Write("shop/compose.yaml", $$"""
            services:
              web:
                image: {{_registry.Image}}
                env_file: web.env
                volumes: ["./site:/site:ro"]
                security_opt: ["seccomp:seccomp.json"]
                secrets: [key]
                configs: [motd]
            secrets: { key: { file: key } }
            configs: { motd: { content: zq9x } }
            """);
        var (exitCode, _, error) = await OrcAsync("apply", "-d", "-f", file);
        Assert.True(exitCode == 0, error);
        return file;
    }

    private string Write(string name, string text)
    {
        var file = new FileInfo(Path.Combine(_directory.FullName, name));
        file.Directory!.Create();
        File.WriteAllText(file.FullName, text);
        return file.FullName;
    }

    private async Task<(int ExitCode, string Output, string Error)> OrcAsync(params string[] arguments)
    {
        using var output = new MemoryStream();
        using var error = new MemoryStream();
        var streams = new Streams(new MemoryStream(), output, error, Terminal: false, () => 200);
        var exitCode = await new Shell(streams, _ => _group.Channel(Role.Admin)).RunAsync(arguments);
        return (exitCode, Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()));
    }
}
