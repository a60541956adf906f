using System.Text.RegularExpressions;
using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Runtime.Planning;
using Xunit;

namespace Orchestrator.Tests.Engine.Containers;

public sealed class LevelTableTests
{
    internal static readonly string Page = Path.Combine(SourceTree.Root, "docs/reference/isolation.md");

    private static readonly Dictionary<string, string> KeysOfFields = new Dictionary<string, string>
    {
        ["mounts"] = "volumes",
        ["unnamed_volumes"] = "volumes",
        ["dns_options"] = "dns_opt",
        ["security_options"] = "security_opt",
        ["log"] = "logging",
        ["device_rules"] = "device_cgroup_rules",
        ["probes"] = "healthcheck",
        ["secret_environment"] = "environment",
        ["gpu_driver"] = "gpus",
        ["gpu_capabilities"] = "gpus",
    };

    [Fact]
    public void The_manual_shows_the_table()
    {
        const string head = "| setting | `user` | `sandbox` | reason |\n|---|---|---|---|\n";
        var rows = LevelTable.Rows.Select(row =>
            $"| {row.Title} | {$"{row.User} | {row.Sandbox}".ToLowerInvariant()} | {row.Reason} |\n");
        var parts = File.ReadAllText(Page).Split(head);
        var rest = string.Join('\n', parts[1].Split('\n').SkipWhile(line => line.StartsWith('|')));

        Golden.AssertEqual(Page, parts[0] + head + string.Concat(rows) + rest);
    }

    [Fact]
    public void Each_field_of_a_container_has_a_row() => Assert.Empty(
        from each in ContainerSpec.Descriptor.Fields.InDeclarationOrder()
        let key = KeysOfFields.GetValueOrDefault(each.Name)
            ?? Regex.Replace(each.Name, "_(set|digest|ms|bytes|mode)$", "")
        where key != "isolation" && !LevelTable.Rows.Any(row => row.Title.Contains($"`{key}`"))
        select each.Name);

    [Fact]
    public void Each_capability_has_one_row() => Assert.All(CapabilityTable.Names, name =>
    {
        var spec = new ServiceSpec { Container = new ContainerSpec { CapAdd = { name } } };
        Assert.Single(LevelTable.Rows, row => row.Find(spec).Any());
    });

    [Theory]
    [InlineData(Isolation.None, ""), InlineData(Isolation.User, "IPC_LOCK SYS_NICE")]
    [InlineData(Isolation.Sandbox, "IPC_LOCK SYS_NICE NET_RAW")]
    public void Each_capability_without_its_effect_gets_a_warning(Isolation level, string names)
    {
        var spec = new ContainerSpec { Isolation = level, CapAdd = { "IPC_LOCK", "cap_sys_nice", "NET_RAW", "KILL" } };

        Assert.Equal(names, string.Join(' ', IsolationConflicts.Warnings(spec).Select(text => text.Split(' ')[1])));
    }
}
