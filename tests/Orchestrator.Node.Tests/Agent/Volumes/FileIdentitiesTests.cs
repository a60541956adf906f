using Orchestrator.Agent.Volumes;
using Orchestrator.Engine;
using Orchestrator.Engine.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Agent.Volumes;

/// <summary>A node names the files that a replica gets, and refuses those that have another name.</summary>
public sealed class FileIdentitiesTests : IDisposable
{
    private static readonly DataIdentity s_first = DataIdentities.First("data", "a");
    private static readonly DataIdentity s_second = DataIdentities.Next("a move", s_first);

    private readonly string _directory = Directory.CreateTempSubdirectory("orc-identities-").FullName;
    private readonly VolumeStore _volumes;
    private readonly FileIdentities _identities;

    public FileIdentitiesTests()
    {
        _volumes = new VolumeStore(Directory.CreateDirectory(Path.Combine(_directory, "volumes")).FullName);
        _identities = new FileIdentities(_volumes);
    }

    public void Dispose() => FileTree.Delete(_directory);

    [Theory]
    [InlineData("volume")]
    [InlineData("directory")]
    [InlineData("file")]
    public void Unnamed_files_get_the_identity_and_are_then_refused_for_other_data(string kind)
    {
        var name = Create(kind);
        _identities.Check(Replica(name, s_second), "n1");
        _identities.Write(Replica(name, s_second));

        Assert.Equal(s_second, new FileIdentities(new VolumeStore(_directory + "/volumes")).Find(name)?.Identity);
        _identities.Check(Replica(name, s_second), "n1");
        _identities.Check(Replica(name, DataIdentities.Next("a choice", s_second)), "n1");
        DataIdentity[] others = [s_first, DataIdentities.Next("rival", s_first), DataIdentities.First("other", "a")];
        foreach (var other in others)
            Assert.Contains(
                $"`orc volume keep {name} --node n1`",
                Assert.Throws<ContainerException>(() => _identities.Check(Replica(name, other), "n1")).Message);
    }

    [Fact]
    public void A_directory_from_before_its_last_arrival_is_refused()
    {
        var name = Create("directory");
        _identities.Write(Replica(name, s_first));

        Assert.Throws<ContainerException>(() => _identities.Check(Replica(name, s_second, "a restore"), "n1"));
    }

    [Fact]
    public void An_order_names_only_the_files_that_the_node_has_reported()
    {
        var name = Create("volume");
        DataIdentity? Order(DataIdentity identity, string arrival = "")
        {
            _identities.Write(new StoredVolume { Name = name, Arrival = arrival, Identity = identity });
            return _identities.Find(name)?.Identity;
        }

        Assert.Null(Order(s_first, "another arrival"));
        Assert.Equal(s_second, Order(s_second));
        Assert.Equal(s_second, Order(s_first));
        Assert.Equal(s_second, Assert.Single(StoredVolumes.Named(_volumes)).Identity);
    }

    [Fact]
    public void A_path_without_data_of_this_node_gets_no_record()
    {
        var replica = Replica(Create("file"), s_first);
        replica.FoundVolumes.Clear();

        _identities.Write(replica);

        Assert.Empty(_volumes.Paths.All);
    }

    private static Assignment Replica(string name, DataIdentity identity, string arrival = "") =>
        new Assignment { FoundVolumes = { [name] = arrival }, Identities = { [name] = identity } };

    private string Create(string kind)
    {
        var directory = kind == "volume" ? _volumes.Ensure("data", new VolumeMount("data", "/data"), null, "/data")
            : Directory.CreateDirectory(Path.Combine(_directory, "user")).FullName;
        File.WriteAllText(Path.Combine(directory, "file"), "rows");
        return kind switch { "volume" => "data", "directory" => directory, _ => Path.Combine(directory, "file") };
    }
}
