using Google.Protobuf.Reflection;
using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Reporting;
using Xunit;

namespace Orchestrator.Tests.Model.Reporting;

/// <summary>Lists who chooses each string that agents report, so that a new field must be decided.</summary>
public sealed class ReportedFieldTests
{
    private const string Word = "k7f3q9";

    // A container can choose a part of these, so that part is private text.
    private const string OfContainers = """
        EgressRefusals.targets Heartbeat.troubles Observed.message PooledVolume.problem ProgramPort.program
        SleepUse.detail VolumeData.error
        """;

    // Only a node, or a caller with the right to read the container's output or files, gets these.
    private const string OfGuardedStreams = """
        EngineCallEnd.detail ExecOutput.error ExecStart.command ExecStart.environment ExecStart.replica ExecStart.user
        ExecStart.working_dir LogLine.error LogLine.replica_id LogLine.replica_name VolumePass.removed
        LoggedRequest.client LoggedRequest.host LoggedRequest.method LoggedRequest.node LoggedRequest.replica
        LoggedRequest.target LoggedRequest.user_agent
        """;

    // The cluster, the agent, the machine's root, a registry or the author of a stack chooses these.
    private const string OfOthers = """
        ConnectionCounts.open DataIdentity.id DataIdentity.lineage DiskFacts.path DiskFacts.volume
        EgressRefusals.service_id FirewallDrop.chain FirewallDrop.rule FirewallDrop.table FoundFiles.arrival
        FoundReplica.replica_id FoundReplica.service FoundReplica.service_id FoundReplica.stack Guest.container
        Guest.network_id GuestReport.full_networks HeardPeer.from_address HeardPeer.node_id Holdings.manifests
        ImageReport.remove InterfaceFacts.name IsolationTrial.obstacle KeptManifestReport.digest
        KeptManifestReport.error KeptSnapshot.hostnames KeptSnapshot.kind KeptSnapshot.name KernelPart.error
        KernelPart.name LeaseRecall.volume MachineFacts.data_in_memory MachineFacts.forwarding_off_in
        MachineFacts.replaced_libraries
        MachinePrograms.architecture MachinePrograms.directory MachinePrograms.notes MachinePrograms.obstacle
        MachinePrograms.place MachinePrograms.staged_version MachinePrograms.version MachineReport.former_ids
        MachineReport.paths NameServerFacts.address NameServerFacts.error NamelessContainer.name
        NamelessContainer.server Network.id Network.ipv6_subnet Network.labels Network.name Network.stack Network.subnet
        NodeCondition.message MachineReport.unreached_nodes
        NodeDescription.address NodeDescription.architecture NodeDescription.data_address
        NodeDescription.device_names NodeDescription.gpu_obstacle NodeDescription.gpus
        NodeDescription.generic_resources NodeDescription.kernel NodeDescription.os NodeDescription.own_addresses
        NodeDescription.standby_obstacle NodeDescription.version NodeDescription.wireguard_key NodeImage.blobs
        NodeImage.digest NodeImage.manifest_digest NodeImage.members NodeImage.platform NodeImage.volumes
        NodeImageName.name Observed.addresses Observed.changed_files Observed.unchanged_paths
        PeerTrial.address PeerTrial.node_id
        PooledVolume.arrival PooledVolume.copy_position PooledVolume.name PooledVolume.position PooledVolume.run
        PooledVolume.snapshot PooledVolume.unsent ProgramPort.address ProgramTrial.digest ProgramTrial.reason
        ProgramTrial.units PulledImage.error PulledImage.replica_id Register.hostname Register.identity_directory
        Register.labels Register.node_id Register.process ReplacedFiles.hostname ReplacedFiles.id ReplacedFiles.reason
        ReplacedFiles.volume ReplicaTrouble.message ReplicaTrouble.replica_id ReplicaUsage.replica_id
        RouteUsage.service_id RunningContainer.id SetObservedReport.replica_id SleepReport.idle SleepReport.uses
        SleepReport.wanted
        StandbyReport.arrivals StandbyReport.displaced StandbyReport.obstacle StoredVolume.arrival StoredVolume.name
        StreamChunk.open Surroundings.hosts Surroundings.routes TriedAddress.address TriedAddress.error
        UpgradeAnswer.error VolumeData.replaced_id VolumeSum.sha256
        """;

    [Fact]
    public void Each_string_that_agents_report_is_in_one_list()
    {
        // An agent only returns the specs that it has got, and answers hide their values by other rules.
        HashSet<MessageDescriptor> seen = [ServiceSpec.Descriptor];
        var reported = StringsOf(AgentMessage.Descriptor, seen).Concat(StringsOf(StreamChunk.Descriptor, seen));
        var listed = $"{OfContainers} {OfGuardedStreams} {OfOthers}".Split(' ', '\n');

        Assert.Equal(listed.Order(StringComparer.Ordinal), reported.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(ReplicaState.Failed, $"unhealthy: {Word}")]
    [InlineData(ReplicaState.Rejected, $"port 80 of a/b does not answer at 192.0.2.1: {Word} listens there")]
    [InlineData(ReplicaState.Rejected, $"volume a: cp failed: cannot open '{Word}'")]
    public void The_words_in_the_message_of_a_replica_are_private(ReplicaState state, string message) =>
        AssertPrivate(ReportedWords.Protect(new Observed { State = state, Message = message }));

    [Fact]
    public void Refused_targets_are_private() =>
        AssertPrivate(EgressCheck.Check([new EgressRefusals { Targets = { Word } }], _ => true).Single().Targets[0]);

    [Fact]
    public void The_name_of_a_listening_program_is_private() => AssertPrivate(
        TakenPorts.Trouble("a/b", new PortSpec { Published = 80 }, [new ProgramPort { Port = 80, Program = Word }])!);

    [Fact]
    public void The_files_in_the_problem_of_a_standby_are_private()
    {
        var volume = new PooledVolume { Name = "a", Problem = $"btrfs receive failed: ERROR: rename {Word} failed" };

        AssertPrivate(StandbyCheck.Check(new StandbyReport { Volumes = { volume } }).Volumes[0].Problem);
    }

    private static void AssertPrivate(string text)
    {
        Assert.Contains(Word, PrivateText.Show(text), StringComparison.Ordinal);
        Assert.DoesNotContain(Word, PrivateText.Hide(text), StringComparison.Ordinal);
    }

    private static List<string> StringsOf(MessageDescriptor message, HashSet<MessageDescriptor> seen)
    {
        var found = new List<string>();
        foreach (var field in seen.Add(message) ? message.Fields.InDeclarationOrder() : [])
        {
            var parts = field.IsMap ? field.MessageType.Fields.InDeclarationOrder() : [field];
            if (parts.Any(part => part.FieldType == FieldType.String))
                found.Add($"{message.Name}.{field.Name}");
            foreach (var inner in parts.Where(part => part.FieldType == FieldType.Message))
                found.AddRange(StringsOf(inner.MessageType, seen));
        }
        return found;
    }
}
