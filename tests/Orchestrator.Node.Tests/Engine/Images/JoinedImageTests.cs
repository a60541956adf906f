using Orchestrator.Engine.Containers;
using Orchestrator.Oci;
using Orchestrator.Tests.Oci;
using Xunit;
using static Orchestrator.Tests.Oci.TestImage;

namespace Orchestrator.Tests.Engine.Images;

public sealed class JoinedImageTests : IDisposable
{
    private static readonly Platform s_other = new Platform("linux", "s390x");
    private static readonly Digest s_elsewhere = Digest.Of("another machine has it"u8);
    private static readonly ImageReference s_name = ImageReference.Parse("test:1");
    private static readonly TestImage s_own = Of(Tar(FileEntry("own")));

    private readonly TemporaryStore _store = new TemporaryStore();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task An_index_takes_the_name_and_keeps_the_files_of_this_platform()
    {
        var own = await _store.LoadAsync(s_own);
        var index = IndexWith(s_own.Manifest.Content.Length);

        await _store.Store.JoinAsync(index, [s_name]);
        _store.Store.Remove(own.Digest);
        _store.Reopen();

        var joined = _store.Store.Find(s_name)!;
        Assert.Equal((index.Digest, own.Digest, false), (joined.Digest, joined.ManifestDigest, joined.IsDamaged));
        Assert.Equal([own.Digest, s_elsewhere], _store.Store.MembersOf(_store.Store.Records.Single().Record));
    }

    [Fact]
    public async Task An_index_is_refused_without_the_exact_image_of_this_platform()
    {
        var right = IndexWith(s_own.Manifest.Content.Length);
        await Assert.ThrowsAsync<InvalidDataException>(() => _store.Store.JoinAsync(right, [s_name]));
        var own = await _store.LoadAsync(s_own);

        await Assert.ThrowsAsync<InvalidDataException>(() => _store.Store.JoinAsync(IndexWith(1), [s_name]));

        Assert.Equal(own.Digest, _store.Store.Find(s_name)!.Digest);
    }

    [Fact]
    public void A_program_of_another_processor_is_named_and_keeps_its_exit_code()
    {
        const string refused = "exec: \"/bin/sh\": exec format error";

        var message = StartFailure.Explain(refused, StartFailure.FindForeign(s_other));

        Assert.Contains($"for linux/s390x, but this machine is {Platform.Current}", message, StringComparison.Ordinal);
        Assert.Equal(126, StartFailure.ExitCode(message));
        Assert.Equal(refused, StartFailure.Explain(refused, StartFailure.FindForeign(Platform.Current)));
    }

    private static FetchedManifest IndexWith(long size) =>
        OciDocuments.WriteIndex([(s_other, s_elsewhere, 500), (Platform.Current, s_own.Manifest.Digest, size)]);
}
