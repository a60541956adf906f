using Orchestrator.Oci;
using Orchestrator.Oci.Content;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Tests.Oci.Content;

/// <summary>A content store in a directory that is deleted with it.</summary>
internal sealed class TemporaryContent : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-content-");

    public TemporaryContent() => Store = new ContentStore(Root);

    public string Root => Path.Combine(_directory.FullName, "store");

    public ContentStore Store { get; private set; }

    /// <summary>All files but the lock, as paths from the root.</summary>
    public IReadOnlyList<string> Files =>
    [
        .. Directory.EnumerateFiles(Root, "*", SearchOption.AllDirectories).Select(p => Path.GetRelativePath(Root, p))
            .Where(p => p != "lock").Order(StringComparer.Ordinal),
    ];

    /// <summary>Stores a document.</summary>
    public Digest Add(string text)
    {
        var content = System.Text.Encoding.UTF8.GetBytes(text);
        var digest = Digest.Of(content);
        Store.Add(new FetchedManifest(digest, MediaTypes.OciConfig, content));
        return digest;
    }

    /// <summary>Closes the store and opens it again, as another process would.</summary>
    public void Reopen()
    {
        Store.Dispose();
        Store = new ContentStore(Root);
    }

    public void Dispose()
    {
        Store.Dispose();
        _directory.Delete(recursive: true);
    }
}
