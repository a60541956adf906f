using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.ProjectFiles;

/// <summary>Describes the files of a writable directory, so that the cluster can tell which of them differ.</summary>
public static class DirectoryListing
{
    /// <param name="entries">The entries of an archive. The top has the empty name, and tells only the sender.</param>
    public static FileListing Of(IEnumerable<(string Name, string Content, uint Mode, uint Sender)> entries)
    {
        var listing = new FileListing();
        foreach (var (name, content, mode, sender) in entries)
            if (name.Length == 0)
                listing.Sender = sender;
            else
                listing.Files[name] = new ListedFile { Content = content, Mode = mode, Sender = sender };
        return listing;
    }

    /// <param name="bytesLeft">The room that the request has left for a list of files.</param>
    public static void Add(OfferedPath offered, FileListing listing, int bytesLeft)
    {
        if (listing.CalculateSize() <= bytesLeft)
            offered.Listing = listing;
        foreach (var source in offered.Sources)
        {
            var lines = listing.Files.Where(file => DataPaths.IsWithin($"{offered.Path}/{file.Key}", source))
                .Select(file => FormattableString.Invariant($"{file.Key}\0{file.Value.Content}\0{file.Value.Mode}\0"));
            offered.SourceDigests[source] =
                ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes(string.Concat(lines))));
        }
    }
}
