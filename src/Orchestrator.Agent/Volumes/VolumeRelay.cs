using System.Text;
using System.Text.Unicode;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Agent.ProjectFiles;
using Orchestrator.Engine;
using Orchestrator.Engine.Archives;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Snapshots;
using Orchestrator.Engine.Volumes;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Volumes;

/// <summary>Handles one request of the leader for a volume of this machine.</summary>
internal sealed class VolumeRelay(ContainerEngine engine, IAsyncStreamReader<StreamChunk> input, Func<VolumeData, Task> send, CancellationToken stopping)
{
    private const int PathsMax = 500;

    /// <returns>Completes when the last answer has been sent. The last answer has a checksum or an error.</returns>
    public async Task RunAsync(VolumeCall call)
    {
        try
        {
            await send(await ReachedVolumes.UseAsync(engine, call, () => AnswerAsync(call)));
        }
        catch (Exception e) when (e is ContainerException or IOException or UnauthorizedAccessException)
        {
            // An error of the file system can name a file that a container has made.
            var isOwn = e is ContainerException { InnerException: null };
            await send(new VolumeData { Error = isOwn ? e.Message : new PrivateText(e.Message).ToString() });
        }
    }

    private async Task<VolumeData> AnswerAsync(VolumeCall call)
    {
        if (call.ReplacedId.Length > 0)
            return await AnswerForReplacedAsync(call);
        if (DataPaths.IsPath(call.Name) && call.Verb is VolumeVerb.VolumeRead or VolumeVerb.VolumeWrite
            or VolumeVerb.VolumeReadAhead or VolumeVerb.VolumeAddFiles)
            CheckPath(call);
        switch (call.Verb)
        {
            case VolumeVerb.VolumeCopy:
                foreach (var path in call.Copied.Select(each => each.Name).Where(DataPaths.IsPath))
                    CheckPath(new VolumeCall { Name = path });
                await using (var talk = new MomentTalk(send, ReceiveAsync))
                    return await CopyCall.AnswerAsync(engine, call, AskKnownAsync, talk, stopping);
            case VolumeVerb.VolumeRead when call.ReadsArrival:
                return await ReadArrivalAsync(call.Arrival);
            case VolumeVerb.VolumeWrite when call.SparesRoom:
                return await WriteSparingAsync(call);
            case VolumeVerb.VolumeRead:
                return await (call.Snapshot.Length > 0 ? ReadSnapshotAsync(call) : ReadAsync(call));
            case VolumeVerb.VolumeReadAhead:
                return await ReadAheadAsync(call);
            case VolumeVerb.VolumeAddFiles:
                return await AddFilesAsync(call);
            case VolumeVerb.VolumeListSnapshots:
                return ListSnapshots(call.Name);
            case VolumeVerb.VolumeIdentify:
                return Identify(call);
            case VolumeVerb.VolumeLocate:
                return Locate(call.Name);
            case VolumeVerb.VolumeCheck:
                return Check(call);
            case VolumeVerb.VolumeClone:
                engine.Volumes.Clone(call.Name, call.Snapshot, call.Arrival);
                break;
            case VolumeVerb.VolumeRemoveSnapshot:
                RemoveSnapshot(call);
                break;
            case VolumeVerb.VolumeKeepSnapshot:
                engine.Volumes.SetAsideSnapshot(
                    call.Name, call.Snapshot, $"snapshot {call.Snapshot} of the removed volume", isHistory: true);
                break;
            case VolumeVerb.VolumeKeepArrival:
                return KeepArrival(call);
            case VolumeVerb.VolumeWrite:
                return await WriteAsync(call);
            case VolumeVerb.VolumeSettle:
                engine.Volumes.Settle(call.Name, call.Arrival);
                break;
            case VolumeVerb.VolumeDecline:
                engine.Volumes.Decline(call.Name, call.Arrival);
                break;
            case VolumeVerb.VolumeRemove:
                if (!DataPaths.IsPath(call.Name))
                    RefuseUsed(call.Name);
                await Task.Run(() => Remove(call), stopping);
                break;
            case VolumeVerb.VolumeMeasure when call.Unused:
                RefuseUsed(call.Name);
                break;
            case VolumeVerb.VolumeMeasure:
                return new VolumeData { SizeBytes = await MeasureAsync(call.Name) };
        }
        return new VolumeData { Sum = new VolumeSum() };
    }

    private async Task<VolumeData> AnswerForReplacedAsync(VolumeCall call)
    {
        var replaced = engine.Volumes.ReplacedFiles;
        if (call.Verb == VolumeVerb.VolumeRead)
            return await replaced.ReadAsync(call.ReplacedId, ReadDirectoryAsync);
        if (call.Verb == VolumeVerb.VolumePutBack)
            return await replaced.ReadAsync(call.ReplacedId, files => Task.Run(() => PutBack(files, call), stopping));
        if (call.Verb == VolumeVerb.VolumeRemove && await Task.Run(() => replaced.Delete(call.ReplacedId), stopping))
            return new VolumeData { Sum = new VolumeSum() };
        throw new ContainerException($"the replaced files {call.ReplacedId} are being read; try again");
    }

    private VolumeData PutBack(string files, VolumeCall call)
    {
        using var from = SharedTree.Open(files);
        using var to = SharedTree.Open(engine.Volumes.PathOf(call.Name));
        new MissingFiles(from, to).CopyAll();
        return new VolumeData { Sum = new VolumeSum() };
    }

    private VolumeData KeepArrival(VolumeCall call) => new VolumeData
    {
        ReplacedId = engine.Volumes.SetAsideArrival(call.Name, call.Arrival, "the copy from before a release"),
    };

    private void Remove(VolumeCall call)
    {
        if (call.KeepsFiles)
            engine.Volumes.SetAside(
                call.Name, call.IsRemoval ? "the volume was removed" : "the volume has continued on another node");
        else
            engine.Volumes.Remove(call.Name);
    }

    private VolumeData Identify(VolumeCall call)
    {
        try
        {
            engine.Volumes.Settle(call.Name, call.Arrival);
        }
        catch (ContainerException)
        {
            // The node lacks the files of the cluster's record, and the answer tells which ones it has.
        }
        var found = new FileIdentities(engine.Volumes).Find(call.Name);
        return new VolumeData
        {
            Found = new FoundFiles
            {
                Exist = found is not null, Arrival = found?.Arrival ?? "", Identity = found?.Identity,
            },
        };
    }

    private VolumeData Check(VolumeCall call)
    {
        RefuseUsed(call.Name);
        if (call.SparesRoom)
            engine.Volumes.CheckSpareRoom("the copy", new DiskRoom(call.NeededBytes, call.NeededFiles));
        if (DataPaths.IsPath(call.Name))
        {
            CheckPath(new VolumeCall(call) { Verb = VolumeVerb.VolumeWrite });
            PathArrival.Check(call.Name);
            engine.Volumes.ReplacedFiles.CheckRoomFor(call.Name);
        }
        return Locate(call.Name);
    }

    private VolumeData Locate(string name) => new VolumeData
    {
        Place = new VolumePlace
        {
            Exists = DataPaths.IsPath(name) ? Path.Exists(name) : engine.Volumes.Names.Contains(name),
            Disk = engine.Volumes.DiskOf(name), FreeBytes = engine.Volumes.FreeFor(name).Bytes, WritesEarly = true,
        },
    };

    private VolumeData ListSnapshots(string name)
    {
        var kept = engine.Volumes.Snapshots.List(name)
            .Select(snapshot => new KeptSnapshot { Name = snapshot.Name, AtMs = snapshot.AtMs, Kind = snapshot.Kind });
        return new() { History = new() { Snapshots = { kept } } };
    }

    private void RemoveSnapshot(VolumeCall call)
    {
        if (call.Snapshot.Length == 0)
            engine.Volumes.Snapshots.DeleteAll(call.Name);
        else if (!engine.Volumes.Snapshots.Delete(call.Name, call.Snapshot))
            throw new ContainerException($"snapshot {call.Snapshot} is in use, or is the last copy of a standby");
    }

    private async Task<VolumeData> ReadSnapshotAsync(VolumeCall call)
    {
        using var pin = engine.Volumes.Snapshots.Pin(call.Snapshot);
        return await ReadDirectoryAsync(engine.Volumes.SnapshotPath(call.Name, call.Snapshot));
    }

    private async Task<VolumeData> ReadDirectoryAsync(string directory)
    {
        await send(await SizeAsync(directory));
        return await SendTarAsync(output => VolumeStore.PackDirectoryAsync(directory, output.Tar, stopping));
    }

    private async Task<VolumeData> ReadArrivalAsync(string arrival)
    {
        var size = await SizeAsync(engine.Volumes.ArrivalPath(arrival));
        // A restore checks its room by this number, so it must include the files that the copy lacks.
        size.NeededBytes = engine.Volumes.FindWholeBytes(arrival) ?? size.NeededBytes;
        await send(size);
        return await SendTarAsync(output => engine.Volumes.PackArrivalAsync(arrival, output, stopping));
    }

    private async Task<VolumeData> SendTarAsync(Func<MarkedOutput, Task<TreeSum>> pack)
    {
        TreeSum sum;
        await using (var pieces = new MarkedPieces(send))
            sum = await pack(pieces.Output);
        await send(new VolumeData { End = true });
        return Answer(sum);
    }

    private async Task<KnownFiles> AskKnownAsync(int index)
    {
        await send(new VolumeData { AsksKnown = index });
        var keys = new HashSet<UInt128>();
        while (await ReceiveAsync() is { End: false } data)
            keys.UnionWith(FileKeys.Decode(data.Known).Take(FileKeys.MaxCount - keys.Count));
        return new KnownFiles(keys, TimeProvider.System.GetUtcNow() - KnownFiles.TimeStep, FileKeys.MaxCount);
    }

    private static void CheckPath(VolumeCall call)
    {
        var path = call.Name;
        if (!DataPaths.MayHoldData(Path.Exists(path) ? FileSystem.RealPath(path) : DataPaths.Normalize(path)))
            throw new ContainerException($"{path} belongs to the system, so it is neither copied nor replaced");
        if (call is { Verb: VolumeVerb.VolumeWrite, Replaces: false } && Path.Exists(path)
            && !PathArrival.IsEmpty(path))
            throw new ContainerException($"{path} has files that the cluster does not know; move them away first");
    }

    private async Task<VolumeData> ReadAsync(VolumeCall call)
    {
        if (call.Unused)
            RefuseUsed(call.Name);
        engine.Volumes.Settle(call.Name, call.Arrival);
        await send(await SizeAsync(call.Name));
        if (call.Passes)
            return await ReadInPassesAsync(call);
        var snapshot = new VolumeSnapshot(engine, call.Name) { IsHeld = call.Unused };
        var known = call.SkipsKnown ? await AskKnownAsync(0) : null;
        var answer = await SendTarAsync(output => known is null
            ? snapshot.WriteAsync(call.Arrival, output.Tar, stopping)
            : snapshot.WriteAsync(call.Arrival, known, output, stopping));
        answer.Sum.FrozenMs = (long)snapshot.Frozen.TotalMilliseconds;
        return answer;
    }

    private async Task<VolumeData> ReadAheadAsync(VolumeCall call)
    {
        engine.Volumes.Settle(call.Name, call.Arrival);
        // The pool makes a snapshot without a copy.
        if (engine.Volumes.IsPooled(call.Name))
            return new VolumeData { Sum = new VolumeSum() };
        var (path, known) = (engine.Volumes.PathOf(call.Name), await AskKnownAsync(0));
        var ahead = await Task.Run(
            () => FilesAhead.TryList(path, known, engine.Volumes.Free, TimeProvider.System.GetUtcNow()), stopping);
        return ahead is null ? new VolumeData { Sum = new VolumeSum() }
            : await SendTarAsync(output => ahead.PackAsync(output, stopping));
    }

    private async Task<VolumeData> AddFilesAsync(VolumeCall call)
    {
        engine.Volumes.Settle(call.Name, call.Arrival);
        var added = new AddedFiles(engine.Volumes.PathOf(call.Name), call.Overwrites);
        await using var tar = new ChunkStream(NextAsync);
        var answer = Answer(await added.TakeAsync(tar, stopping));
        answer.Sum.KeptFiles = added.Kept;
        return answer;
    }

    /// <summary>Sends the volume in several passes, because containers continue to write to it. The leader stops them
    /// before the last pass.</summary>
    private async Task<VolumeData> ReadInPassesAsync(VolumeCall call)
    {
        using var passes = engine.Volumes.ReadInPasses(call.Name, call.Arrival);
        while (!passes.IsReady)
            await SendPassAsync(passes, isLast: false);
        await send(new VolumeData { Ready = true });
        while (!(await ReceiveAsync()).Ready)
        {
        }
        RefuseUsed(call.Name);
        await SendPassAsync(passes, isLast: true);
        return Answer(passes.Sum);
    }

    private async Task SendPassAsync(TreePasses passes, bool isLast)
    {
        var removed = new Queue<string[]>(passes.Begin(isLast).Chunk(PathsMax));
        do
        {
            removed.TryDequeue(out var paths);
            var names = (paths ?? []).Select(ByteName.ToBytes).ToLookup(name => Utf8.IsValid(name));
            var pass = new VolumePass { More = removed.Count > 0, Last = isLast };
            pass.Removed.AddRange(names[true].Select(name => Encoding.UTF8.GetString(name)));
            pass.RemovedBytes.AddRange(names[false].Select(name => ByteString.CopyFrom(name)));
            await send(new VolumeData { Pass = pass });
        }
        while (removed.Count > 0);
        await using (var pieces = Pieces())
            await passes.WriteAsync(pieces, isLast, stopping);
        await send(new VolumeData { End = true });
    }

    private async Task<VolumeData> WriteAsync(VolumeCall call)
    {
        // The new files of a path arrive inside of it, where a container could tamper with them.
        if (!call.WhileUsed || DataPaths.IsPath(call.Name) || call.Reached.Count > 0)
            RefuseUsed(call.Name);
        // A path may be on another disk, where the deletion of replaced files would not help.
        var replaced = engine.Volumes.ReplacedFiles;
        var makeRoom = call.KeepsFiles ? replaced.FreeCaches : replaced.MakeRoom;
        if (!DataPaths.IsPath(call.Name))
            await Task.Run(() => makeRoom(call.NeededBytes), stopping);
        new DiskRoom(call.NeededBytes, call.NeededFiles)
            .CheckFits($"volume {call.Name}", engine.Volumes.FreeFor(call.Name));
        if (call.IsFile)
            engine.Volumes.Paths.ExpectFile(call.Name, call.Arrival);
        if (call.FromArrival.Length > 0)
            return Answer(await ArrivalCopy.MakeAsync(
                engine.Volumes, call.FromArrival, call.Name, call.Arrival, stopping));
        if (call.Passes)
            return Answer(await engine.Volumes.TakeAsync(call.Name, call.Arrival, TakePassesAsync));
        await using var tar = new ChunkStream(NextAsync);
        return Answer(await engine.Volumes.TakeAsync(call.Name, call.Arrival, tar, stopping));
    }

    private async Task<VolumeData> WriteSparingAsync(VolumeCall call)
    {
        await engine.Volumes.CopyTurn.WaitAsync(stopping);
        try
        {
            engine.Volumes.CheckSpareRoom("the copy", new DiskRoom(call.NeededBytes, call.NeededFiles));
            return await WriteAsync(call);
        }
        finally
        {
            engine.Volumes.CopyTurn.Release();
        }
    }

    private async Task TakePassesAsync(TreeCopy copy)
    {
        for (var isLast = false; !isLast;)
        {
            var pass = (await ReceiveAsync()).Pass
                ?? throw new IOException("expected a list of removed files at the beginning of a pass");
            copy.Remove(pass.Removed.Select(ByteName.FromText));
            copy.Remove(pass.RemovedBytes.Select(name => ByteName.FromBytes(name.Span)));
            if (pass.More)
                continue;
            await using var tar = new ChunkStream(NextAsync);
            await copy.TakeAsync(tar, stopping);
            isLast = pass.Last;
        }
    }

    private ChunkWriter Pieces() =>
        new(Bursts.PieceBytes, piece => send(new VolumeData { Tar = ByteString.CopyFrom(piece.Span) }));

    private async Task<VolumeData> SizeAsync(string name)
    {
        var taken = await Task.Run(() => DiskRoom.TakenBy(engine.Volumes.PathOf(name)), stopping);
        return new VolumeData { SizeBytes = await MeasureAsync(name), NeededBytes = taken.Bytes, NeededFiles = taken.Files };
    }

    private Task<long> MeasureAsync(string name) => Task.Run(() => FileTree.SizeBytes(engine.Volumes.PathOf(name)), stopping);

    /// <summary>Returns the next piece of the received data. An empty piece means that the sender has marked the
    /// end.</summary>
    private async Task<ReadOnlyMemory<byte>> NextAsync()
    {
        while (true)
        {
            var data = await ReceiveAsync();
            if (data.KindCase == VolumeData.KindOneofCase.End)
                return default;
            if (data.Tar.Length > 0)
                return data.Tar.Memory;
        }
    }

    private async Task<VolumeData> ReceiveAsync() =>
        await input.MoveNext(stopping) && input.Current.Volume is { } data ? data : throw new IOException("the sender went away");

    private void RefuseUsed(string name)
    {
        if (!engine.Served.AwaitEnd(name))
            throw new ContainerException($"volume {name} is still served to replicas");
        var users = VolumeUsers.Of(engine, name).Select(c => c.Id).ToList();
        if (users.Count > 0)
            throw new ContainerException($"volume {name} is in use by {string.Join(", ", users)}");
    }

    private static VolumeData Answer(TreeSum sum) => new() { Sum = new VolumeSum { Files = sum.Files, Bytes = sum.Bytes, Sha256 = sum.Sha256 } };
}
