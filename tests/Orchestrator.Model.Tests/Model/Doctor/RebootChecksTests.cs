using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Xunit;

namespace Orchestrator.Tests.Model.Doctor;

public sealed class RebootChecksTests
{
    [Fact]
    public void Each_machine_that_needs_a_reboot_is_noted_once()
    {
        static ExaminedNode Node(string name, bool needs) => new ExaminedNode(
            name, name, "", new NodeFacts { Machine = new MachineFacts { NeedsReboot = needs } }, null);
        static ExaminedServer Server(string name) =>
            new ExaminedServer(new ServerMember { Hostname = name }, new ServerFacts { NeedsReboot = true }, null);

        var notes = RebootChecks.Of([Node("a", true), Node("b", false)], [Server("a"), Server("s")]);

        Assert.Equal(["a", "s"], notes.Select(note => note.Machine));
    }
}
