using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Registry.Clustering;
using Orchestrator.Tests.Registry;
using Xunit;
using Descriptor = Orchestrator.Oci.Descriptor;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Tests.Agent.Images;

/// <summary>Checks what a node keeps for the cluster's registry, also after a crash.</summary>
[AfterGate]
public sealed class RegistryNodeTests
{
    private static readonly Digest s_blob = Digest.Of("content"u8);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Uploaded_content_survives_a_restart_and_a_clean_up()
    {
        await using var node = await TestNode.StartAsync("none");
        await StoreAsync(node, "content", new StoreContentRequest());
        await node.RestartAsync();
        node.Store.RemoveUnneeded();
        Assert.True(node.Has(s_blob));
        using var agent = AgentChannel.Open(node.SocketPath);
        var recent = await new RegistryContents.RegistryContentsClient(agent)
            .ListRecentContentAsync(new() { Repository = "a/b" }, cancellationToken: Stop);
        Assert.Equal(($"{s_blob}", 7), (recent.Content.Single().Digest, recent.Content.Single().Size));
    }

    [Fact]
    public async Task Content_is_flushed_before_the_answer()
    {
        var calls = await TraceAsync(nameof(Uploaded_content_survives_a_restart_and_a_clean_up));
        calls.Find("fsync", "/images/tmp/");
        calls.Find("rename", "/images/tmp/", $"{s_blob.Hex}\")");
        calls.Find("fsync", "/blobs/sha256>");
        calls.Find("fsync", "/recent/a+b>");
    }

    [Theory]
    [InlineData("contents", "", "", 0, "does not have 7 bytes")]
    [InlineData("cOntent", "", "", 0, "the upload has the digest")]
    [InlineData("content", "A", "", 0, "is not the name of a repository")]
    [InlineData("content", "..", "", 0, "is not the name of a repository")]
    [InlineData("content", "", "sha256:../x", 0, "is not a digest")]
    [InlineData("content", "", "", -1, "has the size -1")]
    public async Task Wrong_uploads_are_refused_and_leave_nothing(
        string content, string repository, string digest, long size, string expected)
    {
        await using var node = await TestNode.StartAsync("none");
        var request = new StoreContentRequest { Repository = repository, Digest = digest, Size = size };
        var error = await Assert.ThrowsAsync<RpcException>(() => StoreAsync(node, content, request));
        Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
        Assert.Contains(expected, error.Status.Detail, StringComparison.Ordinal);
        Assert.False(node.Has(s_blob));
        Assert.Empty(Directory.GetFiles(node.Store.Temporaries));
    }

    [Theory]
    [InlineData("../secret")]
    [InlineData("link")]
    [InlineData("..")]
    [InlineData("")]
    [InlineData("missing")]
    public async Task Only_files_in_the_directory_for_uploads_are_read(string name)
    {
        await using var node = await TestNode.StartAsync("none");
        await File.WriteAllTextAsync(node.PathOf("secret"), "content", Stop);
        File.CreateSymbolicLink(Path.Combine(node.Uploads, "link"), node.PathOf("secret"));
        await Assert.ThrowsAsync<RpcException>(
            () => StoreAsync(node, "other", new StoreContentRequest { File = name }, isNamed: true));
        Assert.False(node.Has(s_blob));
    }

    [Fact]
    public async Task Manifests_are_copied_and_reported_and_their_content_stays_until_the_servers_release_it()
    {
        await using var node = await TestNode.StartAsync("none");
        await using var other = await TestNode.StartAsync("none");
        var (config, manifest) = (other.Add("config"), other.Add("manifest"));
        var failures = 1;
        node.Source = async (blob, file, _, stop) =>
        {
            if (blob.Digest == config.Digest && Interlocked.Decrement(ref failures) >= 0)
                throw new IOException("the other node is busy");
            await file.WriteAsync(await File.ReadAllBytesAsync(other.Store.PathOf(blob.Digest), stop), stop);
        };
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var running = node.Registry.RunAsync(stop.Token);
        node.Registry.Apply(new() { KeptManifestsSet = true, KeptManifests = { KeptOf(manifest, config) } });
        await Wait.UntilAsync(() => node.Reports.Count == 2);
        Assert.Equal(["the other node is busy", ""], node.Reports.Select(r => r.Error));
        Assert.All(node.Reports, r => Assert.Equal($"{manifest.Digest}", r.Digest));
        node.Store.RemoveUnneeded();
        Assert.True(node.Has(manifest.Digest) && node.Has(config.Digest));

        // The server of a new session gets the report again.
        node.Registry.Apply(new() { Whole = true });
        await Wait.UntilAsync(() => node.Reports.Count == 3);
        node.Registry.Apply(new() { KeptManifestsSet = true });
        await Wait.UntilAsync(() => !node.Has(manifest.Digest) && !node.Has(config.Digest));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task Content_is_deleted_after_the_new_list_is_on_the_disk()
    {
        var calls = await TraceAsync(
            nameof(Manifests_are_copied_and_reported_and_their_content_stays_until_the_servers_release_it));
        var config = Digest.Of("config"u8).Hex;
        calls.Find("rename", "/registry/manifests.new", "/registry/manifests\"");
        calls.Find("rename", "/images/tmp/", $"{config}\")");
        calls.Find("fsync", "/registry/complete>");
        calls.Find("rename", "/registry/manifests.new", "/registry/manifests\"");
        calls.Find("fsync", "/registry>");
        calls.Find("rename", $"{config}\", ", "/images/tmp/");
    }

    [Fact]
    public async Task A_restarted_agent_protects_the_content_and_copies_what_is_missing()
    {
        await using var node = await TestNode.StartAsync("none");
        var (config, manifest) = (node.Add("config"), node.Add("manifest"));
        using (var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop))
        {
            _ = node.Registry.RunAsync(stop.Token);
            node.Registry.Apply(new() { KeptManifestsSet = true, KeptManifests = { KeptOf(manifest, config) } });
            await Wait.UntilAsync(() => node.Reports.Count == 1);
            await stop.CancelAsync();
        }
        await node.RestartAsync();
        node.Store.RemoveUnneeded();
        Assert.True(node.Has(manifest.Digest) && node.Has(config.Digest));

        File.Delete(node.Store.PathOf(config.Digest));
        node.Source = (_, file, _, stop) => file.WriteAsync("config"u8.ToArray(), stop).AsTask();
        using var last = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        _ = node.Registry.RunAsync(last.Token);
        await Wait.UntilAsync(() => node.Has(config.Digest));
        await last.CancelAsync();
    }

    [Fact]
    public async Task A_damaged_list_protects_all_content_until_the_servers_send_it_again()
    {
        await using var node = await TestNode.StartAsync("none");
        await File.WriteAllTextAsync(node.PathOf("registry/manifests"), "damaged", Stop);
        await node.RestartAsync();
        var blob = node.Add("content").Digest;
        node.Store.RemoveUnneeded();
        Assert.True(node.Has(blob));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        _ = node.Registry.RunAsync(stop.Token);
        node.Registry.Apply(new() { KeptManifestsSet = true, KeptManifests = { KeptOf(node.Add("other")) } });
        await Wait.UntilAsync(() => node.Reports.Count == 1);
        node.Store.RemoveUnneeded();
        Assert.False(node.Has(blob));
        await stop.CancelAsync();
    }

    private static async Task StoreAsync(
        TestNode node, string content, StoreContentRequest request, bool isNamed = false)
    {
        await File.WriteAllTextAsync(Path.Combine(node.Uploads, "upload"), content, Stop);
        request.Repository = request.Repository.Length == 0 ? "a/b" : request.Repository;
        request.Digest = request.Digest.Length == 0 ? $"{s_blob}" : request.Digest;
        request.Size = request.Size == 0 ? 7 : request.Size;
        request.File = isNamed ? request.File : "upload";
        using var agent = AgentChannel.Open(node.SocketPath);
        await new RegistryContents.RegistryContentsClient(agent).StoreContentAsync(request, cancellationToken: Stop);
    }

    private static KeptManifest KeptOf(Descriptor manifest, params Descriptor[] content) => new()
    {
        Digest = $"{manifest.Digest}", Size = manifest.Size,
        References = { content.Select(c => new RegistryContent { Digest = $"{c.Digest}", Size = c.Size }) },
    };

    private static Task<CallOrder> TraceAsync(string test) =>
        SystemCallTrace.OfTestAsync($"{typeof(RegistryNodeTests).FullName}.{test}");
}
