using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Tests.Model.Risks;
using Xunit;

namespace Orchestrator.Tests.Model.ProjectFiles;

/// <summary>A service reads a directory of its project, to which another stack writes.</summary>
public sealed class ForeignWriterTests
{
    private const string Public = "/p/public";

    private readonly RiskyCluster _cluster = new RiskyCluster();

    [Theory]
    [InlineData("upload", NodePath.PathDelivered, false), InlineData("upload", NodePath.PathAbsent, true)]
    [InlineData("shop", NodePath.PathDelivered, true)]
    public void The_directory_of_the_node_takes_the_place_of_the_copy(string writer, NodePath finding, bool isCopy)
    {
        _cluster.Do(Write(Public, writer));
        var offer = new OfferedPath { Path = Public, Delivery = Delivery.ReadOnlyDirectory };
        var answers = new NodeAnswers(new Dictionary<string, ExaminePathsResponse>
        {
            ["a"] = new ExaminePathsResponse { Paths = { [Public] = finding } },
        });

        var decision = new Sending(_cluster.Cluster.State, "shop", offer, "v1", answers).Decide();

        Assert.Equal(isCopy, decision.Files is not null);
    }

    [Theory]
    [InlineData(Public, 1), InlineData($"{Public}/uploads", 1), InlineData("/p", 1), InlineData("/p/data", 0)]
    public void A_copy_that_would_hide_the_writes_stops_the_later_apply_once(string written, int risks)
    {
        _cluster.Do(Read());
        Assert.Equal(risks, _cluster.Do(Write(written)).Count);
        Assert.Empty(_cluster.Do(Read("app:2")));

        _cluster.Do(new Operation { RemoveStack = new RemoveStack { Name = "shop" } });

        Assert.Equal(risks, _cluster.Examine(Read()).Count);
    }

    [Fact]
    public void A_mount_of_the_written_part_shows_it_inside_the_copy()
    {
        _cluster.Do(Write($"{Public}/uploads"));
        var put = Read();
        put.PutStack.Spec.Services[0].Bind($"{Public}/uploads", readOnly: true);

        Assert.Empty(_cluster.Examine(put));
    }

    private Operation Write(string path, string stack = "upload") =>
        _cluster.Put(stack, Specs.Service("writer").Bind(path));

    private Operation Read(string image = "app")
    {
        var web = Specs.Service("web", image: image).Bind(Public, readOnly: true);
        var files = new SentFiles { Path = Public, Delivery = Delivery.ReadOnlyDirectory, Version = "v1" };
        web.Container.Mounts[0].Files = files;
        var put = _cluster.Put("shop", web);
        put.PutStack.Secrets.Add(new Secret
        {
            Kind = SecretKind.ProjectFiles, Stack = "shop", Name = Public, Version = "v1", KeyId = "key",
            Sealed = ByteString.CopyFromUtf8("sealed"),
        });
        return put;
    }
}
