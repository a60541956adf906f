using Orchestrator.Upgrading;
using Xunit;

namespace Orchestrator.Tests.Upgrading;

/// <summary>Runs the real rpm with its own database, and packages whose files are in the test's directory.</summary>
[AfterGate]
public sealed class InstallationTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-installation-");

    private string Release => _directory.CreateSubdirectory("release").FullName;

    private string Programs => Path.Combine(_directory.FullName, "bin");

    private string Database => $"--dbpath={_directory.FullName}/database";

    private Installation Installation => new Installation(Release, Programs)
    {
        Tools =
        [
            PackageTool.Dpkg,
            PackageTool.Rpm with
            {
                Query = [.. PackageTool.Rpm.Query, Database], Install = [.. PackageTool.Rpm.Install, Database],
            },
        ],
    };

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_machine_with_RPM_packages_gets_newer_equal_and_older_ones_through_rpm()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/rpmbuild"), "rpmbuild is missing: install rpm");
        Assert.Null(await Installation.FindObstacleAsync());
        var first = await PackAsync("1", "first");
        (await TestCommands.RunAsync("rpm", [Database, "--install", first])).Succeeded();
        File.Delete(first);
        Assert.Contains("no .rpm packages", await Installation.FindObstacleAsync(), StringComparison.Ordinal);
        foreach (var (version, content) in new[] { ("2", "newer"), ("2", "built-again"), ("1", "older") })
        {
            await PackAsync(version, content);
            Assert.Null(await Installation.FindObstacleAsync());
            await Installation.RunAsync();
            var known = await TestCommands.RunAsync("rpm", [Database, "--query", "--all", "--queryformat=%{VERSION}"]);
            Assert.Equal((version, $"{content}\n"), (known.Succeeded(), File.ReadAllText($"{Programs}/orcd")));
        }
    }

    [Fact]
    public async Task A_release_can_refuse_a_machine_that_is_too_old()
    {
        await Installation.CheckRequirementsAsync();
        File.WriteAllText(Path.Combine(Release, "requirements.sh"), "echo This machine has Linux 5.10.; exit 1");
        var refusal = await Assert.ThrowsAsync<UpgradeException>(Installation.CheckRequirementsAsync);
        Assert.EndsWith("This machine has Linux 5.10.", refusal.Message, StringComparison.Ordinal);
    }

    private async Task<string> PackAsync(string version, string content)
    {
        var spec = Path.Combine(_directory.FullName, "spec");
        File.WriteAllText(spec, $$"""
            Name: orchestrator-test
            Version: {{version}}
            Release: 1
            Summary: test
            License: none
            %description
            %install
            mkdir -p %{buildroot}{{Programs}}
            echo {{content}} >%{buildroot}{{Programs}}/orcd
            %files
            {{Programs}}/orcd
            """);
        (await TestCommands.RunAsync("rpmbuild",
        [
            "-bb", Database, "-D", $"_topdir {_directory.FullName}/build", "-D", $"_rpmdir {Release}/packages",
            "-D", "_rpmfilename test.rpm", spec,
        ])).Succeeded();
        return $"{Release}/packages/test.rpm";
    }
}
