using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent;
using Orchestrator.Agent.Trust;
using Orchestrator.Control.Trust;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Agent.Trust;

public sealed class NodeMembershipTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-membership-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Servers_that_a_full_disk_cannot_save_are_used_and_saved_later()
    {
        var path = Path.Combine(_directory.FullName, "agent");
        CertificateAuthority.Create("c").Issue(Role.Agent, "node1", DateTimeOffset.UtcNow).Save(path);
        // This directory is in the place of the unfinished file, so the write fails as on a full disk.
        var obstacle = Directory.CreateDirectory(Path.Combine(path, "servers.new"));
        var options = new AgentOptions
        {
            DataDirectory = _directory.FullName,
            RunDirectory = _directory.FullName,
            RuntimePath = "",
            Hostname = "worker",
            Servers = ["one:7700"],
        };
        var membership = await NodeMembership.OpenAsync(
            options, NullLogger.Instance, TestContext.Current.CancellationToken);
        Assert.Equal("one:7700", Assert.Single(membership.Servers));
        obstacle.Delete();
        membership.Remember(["one:7700"]);
        Assert.Equal("one:7700\n", File.ReadAllText(Path.Combine(path, "servers")));
    }

    [Theory]
    [InlineData("identity.pem", "empty")]
    [InlineData("identity.pem", "half")]
    [InlineData("identity.pem", "zeros")]
    [InlineData("identity.pem", "other key")]
    [InlineData("ca.pem", "empty")]
    [InlineData("ca.pem", "missing")]
    public async Task A_damaged_certificate_file_is_named_with_the_next_step(string name, string damage)
    {
        var (path, authority) = (Path.Combine(_directory.FullName, "agent"), CertificateAuthority.Create("c"));
        var own = authority.Issue(Role.Agent, "node1", DateTimeOffset.UtcNow);
        own.Save(path);
        var file = Path.Combine(path, name);
        var text = File.ReadAllText(file);
        File.WriteAllText(file, damage switch
        {
            "half" => text[..(text.Length / 2)],
            "zeros" => new string('\0', text.Length),
            "other key" => $"{own.CertificatePem}\n{authority.Issue(Role.Agent, "n2", DateTimeOffset.UtcNow).KeyPem}",
            _ => "",
        });
        if (damage == "missing")
            File.Delete(file);
        var options = new AgentOptions
        {
            DataDirectory = _directory.FullName, RunDirectory = _directory.FullName, RuntimePath = "", Hostname = "w",
        };

        var refusal = await Assert.ThrowsAsync<JoinException>(
            () => NodeMembership.OpenAsync(options, NullLogger.Instance, TestContext.Current.CancellationToken));

        Assert.StartsWith($"{file} is damaged", refusal.Message, StringComparison.Ordinal);
        Assert.Contains($"move {path} away", refusal.Message, StringComparison.Ordinal);
    }
}
