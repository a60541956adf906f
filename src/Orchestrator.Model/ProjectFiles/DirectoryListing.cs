using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.ProjectFiles;

/// <summary>Describes the files of a writable directory, so that the cluster can tell which of them differ.</summary>
public static class DirectoryListing
{
    /// <param name="bytesLeft">The room that the request has left for a list of files.</param>
    public static void Add(
        OfferedPath offered, IReadOnlyList<(string Name, string Content, uint Mode)> entries, int bytesLeft)
    {
        var listing = new FileListing();
        foreach (var (name, content, mode) in entries)
            listing.Files[name] = new ListedFile { Content = content, Mode = mode };
        if (listing.CalculateSize() <= bytesLeft)
            offered.Listing = listing;
        foreach (var source in offered.Sources)
        {
            var lines = entries.Where(entry => DataPaths.IsWithin($"{offered.Path}/{entry.Name}", source))
                .Select(entry => FormattableString.Invariant($"{entry.Name}\0{entry.Content}\0{entry.Mode}\0"));
            offered.SourceDigests[source] =
                ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes(string.Concat(lines))));
        }
    }
}
