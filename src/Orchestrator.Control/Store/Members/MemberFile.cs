using System.Net;
using DotNext.Buffers;
using DotNext.IO;
using DotNext.Net;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using Orchestrator.Linux;

namespace Orchestrator.Control.Store.Members;

/// <summary>The file with the members' Raft addresses. It is replaced atomically and flushed to the disk.</summary>
internal sealed class MemberFile : PersistentClusterConfigurationStorage<EndPoint>
{
    private volatile IReadOnlySet<EndPoint> _members = new HashSet<EndPoint>();

    private MemberFile(string path)
        : base(path) => ConfigurationChanged += (members, _) =>
        {
            _members = members.Members;
            return ValueTask.CompletedTask;
        };

    public ValueTask<IClusterConfiguration<EndPoint>> LoadAsync(CancellationToken token) =>
        ((IClusterConfigurationStorage<EndPoint>)this).LoadConfigurationAsync(token);

    /// <summary>
    /// The members of the Raft group after the last applied change. DotNext's own list may be outdated, because it is
    /// updated a moment later.
    /// </summary>
    public IReadOnlySet<EndPoint> Members => _members;

    /// <summary>
    /// Opens the file at <paramref name="path"/>, and creates it if it is missing. DotNext would write a new file in
    /// place, so a crash could damage it. So the file is written under another name and then renamed. It contains this
    /// server alone, or no members. An empty list gets a lower version than usual. So the list in the leader's first
    /// snapshot counts as newer, and replaces it.
    /// </summary>
    public static async Task<MemberFile> OpenAsync(string path, EndPoint? first, CancellationToken token)
    {
        if (!File.Exists(path))
            await WriteAsync(path, first, first is null ? -1L : 0L, token).ConfigureAwait(false);
        var opened = new MemberFile(path);
        opened._members = (await opened.LoadAsync(token).ConfigureAwait(false)).Members;
        return opened;
    }

    /// <summary>
    /// Makes this server the only member of the Raft group, for example because the others are lost. The new list of
    /// members has a higher version than the lists in the log, so that none of them replaces it.
    /// </summary>
    /// <param name="path">The path of the file. It may be missing.</param>
    /// <param name="only">The address of this server.</param>
    /// <param name="lastIndex">The index of the last log entry.</param>
    /// <param name="token">Cancels the operation.</param>
    public static async Task ReplaceAsync(string path, EndPoint only, long lastIndex, CancellationToken token)
    {
        if (File.Exists(path))
        {
            using var present = new MemberFile(path);
            var members = (await present.LoadAsync(token).ConfigureAwait(false)).Members;
            if (members.Count == 1 && members.Contains(only))
                return;
        }
        await WriteAsync(path, only, lastIndex + 1, token).ConfigureAwait(false);
    }

    /// <summary>Saves the list of members of a log entry, unless the file has a later one.</summary>
    public async Task SaveAsync(byte[] members, long index) =>
        await ((IClusterConfigurationStorage)this).SaveConfigurationAsync(new BinaryTransferObject(members), index);

    protected override void Encode(EndPoint address, ref BufferWriterSlim<byte> output) => output.WriteEndPoint(address);

    protected override EndPoint Decode(ref SequenceReader reader) => reader.ReadEndPoint();

    private static async Task WriteAsync(string path, EndPoint? only, long version, CancellationToken token)
    {
        var draft = path + ".new";
        File.Delete(draft);
        using (var file = new MemberFile(draft))
        {
            IClusterConfigurationStorage<EndPoint> storage = file;
            var members = await storage.LoadConfigurationAsync(token).ConfigureAwait(false);
            if (only is not null)
                members = members.Add(only);
            await storage.SaveConfigurationAsync(members, version, token).ConfigureAwait(false);
        }
        DurableFile.Rename(draft, path);
    }
}
