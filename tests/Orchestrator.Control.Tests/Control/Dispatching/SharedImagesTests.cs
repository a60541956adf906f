using Google.Protobuf;
using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Oci.Sharing;
using Orchestrator.Tests.Model;
using Xunit;
using Digest = Orchestrator.Oci.Digest;
using FakeCluster = Orchestrator.Tests.Model.FakeCluster;

namespace Orchestrator.Tests.Control.Dispatching;

public sealed class SharedImagesTests
{
    private static readonly Digest s_image = Digest.Of("image"u8), s_layer = Digest.Of("layer"u8);
    private static readonly byte[] s_key = new byte[BlobTicket.KeySize];

    private readonly ManualTime _time = new();
    private readonly FakeCluster _cluster = new();
    private readonly SharedImages _images;

    public SharedImagesTests()
    {
        _images = new SharedImages(() => _cluster.State, _time);
        foreach (var node in new[] { "a", "b", "c" })
        {
            var description = Specs.Node(4, 1024);
            description.Address = "10.0.0.1";
            _cluster.Do(new Operation { PutNode = new() { Id = node, Hostname = node, Description = description } });
            Report(node);
        }
    }

    [Fact]
    public void The_first_node_downloads_and_the_second_one_gets_a_ticket_for_it()
    {
        Use(s_image);

        Assert.Empty(Find("a").Peers);
        _time.Advance(TimeSpan.FromHours(1));
        var peer = Assert.Single(Find("b").Peers);

        Assert.Equal(("a", true), (peer.NodeId, peer.Arriving));
        // The clock of node a was at 5000 when it reported, an hour ago.
        var nowMs = 5000 + 3_600_000;
        Assert.True(BlobTicket.IsValid(s_key, peer.Ticket, s_layer, nowMs));
        Assert.False(BlobTicket.IsValid(s_key, peer.Ticket, s_layer, nowMs + 3_600_000));
    }

    [Fact]
    public void An_image_that_no_service_uses_stays_on_its_node()
    {
        Report("a", new NodeImage { Digest = $"{s_image}", Blobs = { $"{s_layer}" } });

        Assert.Empty(Find("b").Peers);
        Use(s_image);
        Assert.Equal("a", Assert.Single(Find("b").Peers).NodeId);
    }

    [Fact]
    public void A_node_cannot_get_the_layer_of_another_image()
    {
        Use(s_image);
        Report("a", new NodeImage { Digest = "sha256:private", Blobs = { $"{s_layer}" } });
        // Node b claims that the layer belongs to the image of the service.
        Report("b", new NodeImage { Digest = $"{s_image}", Blobs = { $"{s_layer}" } });

        Assert.Empty(Find("b").Peers);
    }

    [Fact]
    public void Another_node_takes_over_after_a_failed_download()
    {
        Use(s_image);
        Find("a");
        Find("b");

        _images.End("a", new ReportBlobRequest { Digest = $"{s_layer}", Has = false });

        Assert.Empty(Find("b").Peers);
        Assert.Equal("b", Assert.Single(Find("c").Peers).NodeId);
    }

    [Fact]
    public void A_lost_node_is_no_source()
    {
        Use(s_image);
        Find("a");
        _images.Forget("a");

        Assert.Empty(Find("b").Peers);
    }

    [Fact]
    public void Images_of_the_registry_come_from_the_nodes_that_have_them()
    {
        var request = new FindBlobRequest { Digest = $"{s_layer}", CopiesOnly = true };
        Assert.Empty(_images.Find("b", request, s_layer).Peers);
        var manifest = new RegistryManifest
        {
            Repository = "shop/web", Digest = $"{s_image}", Size = 5, MediaType = "application/json",
            References = { new RegistryContent { Digest = $"{s_layer}", Size = 5 } },
        };
        _cluster.Do(new Operation { PutManifest = new() { Manifest = manifest, NodeId = "a", Tags = { "1" } } });

        for (var i = 0; i < 5; i++)
        {
            var peer = Assert.Single(_images.Find("b", request, s_layer).Peers);
            Assert.Equal(("a", false), (peer.NodeId, peer.Arriving));
        }
    }

    private FindBlobResponse Find(string node) =>
        _images.Find(node, new FindBlobRequest { Digest = $"{s_layer}", Image = $"{s_image}" }, s_layer);

    private void Use(Digest image) =>
        _cluster.Do(Specs.Put(
            Specs.Stack("shop", Specs.Service("web").With(s => s.Container.ImageDigest = $"{image}"))));

    private void Report(string node, params NodeImage[] images) => _images.Put(node, new ImageReport
    {
        Whole = true,
        Put = { images },
        Port = new ImagePort { Port = 4602, TicketKey = ByteString.CopyFrom(s_key), ClockMs = 5000 },
    });
}
