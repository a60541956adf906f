using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.ProjectFiles;

/// <summary>Decides who may remove a sent file from a writable directory. A checkout that lacks a file has deleted it
/// only if it has had it. That is certain for the files that Git tracks, and for those that it has sent itself.
/// </summary>
public static class FileSenders
{
    /// <summary>Stands for the files of releases before 0.8.0.</summary>
    public const uint Unknown = 0;

    /// <summary>Stands for the files that Git tracks, and for a Git source.</summary>
    public const uint Git = 1;

    /// <summary>Stands for the texts of the dashboard and the HTTP API, which are one checkout for each stack.
    /// </summary>
    public const uint Text = 2;

    // The number must fit into the seven octal digits of a field in a tar.
    private const uint FirstCheckout = 3, End = 1 << 21;

    /// <param name="checkout">A text that no other checkout has.</param>
    public static uint Of(string checkout) => FirstCheckout
        + (BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(checkout)))
            % (End - FirstCheckout));

    /// <summary>Returns the sent entries that stay, although the offer lacks them. These are the files of other
    /// checkouts, and the directories around them.</summary>
    public static HashSet<string> FindKept(IReadOnlyDictionary<string, ListedFile> sent, FileListing offered) =>
    [
        .. from file in sent
           where file.Value.Content != DirectoryPlan.Directory && !offered.Files.ContainsKey(file.Key)
           where file.Value.Sender != Git && (file.Value.Sender == Unknown || file.Value.Sender != offered.Sender)
           from name in DirectoryPlan.WithParents(file.Key)
           where !offered.Files.ContainsKey(name)
           select name,
    ];

    /// <summary>Returns the sent files whose sender changes, with the new one. People often commit a file after they
    /// have applied it, and that makes no new version.</summary>
    /// <param name="path">The directory on the nodes.</param>
    /// <param name="sent">The entries that the cluster has put there.</param>
    /// <param name="offered">The entries of a checkout.</param>
    public static List<(string Name, uint Sender)> FindNew(
        string path, IReadOnlyDictionary<string, ListedFile> sent, FileListing offered)
    {
        var removed = offered.RemovedInGit.ToHashSet(StringComparer.Ordinal);
        uint SenderOf(string name, ListedFile file) =>
            offered.Files.GetValueOrDefault(name) is { } same && same.Content == file.Content
                ? (same.Sender == Git || file.Sender == Unknown ? same.Sender : file.Sender)
            : removed.Contains(name) ? Git
            : file.Sender == Unknown ? UsualAt(path) : file.Sender;
        return
        [
            .. from file in sent
               where file.Value.Content != DirectoryPlan.Directory
               let sender = SenderOf(file.Key, file.Value)
               where sender != file.Value.Sender
               select (file.Key, sender),
        ];
    }

    private static uint UsualAt(string path) =>
        DataPaths.IsInRepository(path) ? Git : DataPaths.IsChosenByCluster(path) ? Text : Unknown;
}
