using Google.Protobuf.Collections;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>Records which nodes have the manifests of the cluster's registry, and which nodes must fetch them.
/// Decisions and reports that come too late are ignored and not refused, because a refusal would also undo all other
/// operations of the same change.</summary>
internal static class RegistryCopies
{
    public static Refusal? Set(Draft draft, SetCopies set)
    {
        if (draft.Registry.Find(set.Repository, set.Digest) is not { } manifest)
            return null;
        var next = manifest.Clone();
        foreach (var id in set.Ask.Where(id => draft.Node(id) is not null && !IsHolder(next, id)))
        {
            next.AskedNodeIds.Add(id);
            next.Asked.Add(new AskedCopy { NodeId = id, Revision = draft.Revision });
        }
        foreach (var id in set.Release)
        {
            EndRequest(next, id);
            if (CopyRules.MayRelease(next, id, draft.Node, draft.Cluster))
                next.NodeIds.Remove(id);
        }
        Replace(draft, manifest, next);
        return null;
    }

    public static Refusal? Report(Draft draft, ReportCopy report)
    {
        foreach (var name in draft.Registry.On(report.NodeId).Repositories.Of(report.Digest))
        {
            var manifest = draft.Registry.Find(name, report.Digest)!;
            if (KeptManifests.IsLate(manifest, report.NodeId, report.Revision))
                continue;
            var next = manifest.Clone();
            if (report.Failed)
                NoteFailure(next, report.NodeId, draft.NowMs);
            else
                Confirm(next, report.NodeId);
            if (next.NodeIds.Count(id => CopyRules.IsLive(draft.Node(id))) >= CopyRules.Wanted(draft.Cluster))
                next.Failed.Clear();
            Replace(draft, manifest, next);
        }
        return null;
    }

    /// <summary>Records that the node has the manifest with all of its content.</summary>
    public static void Confirm(RegistryManifest manifest, string nodeId)
    {
        EndRequest(manifest, nodeId);
        Forget(manifest.Failed, nodeId);
        if (!manifest.NodeIds.Contains(nodeId))
            manifest.NodeIds.Add(nodeId);
    }

    /// <summary>Returns the reason why the node cannot be removed: one of the registry's images is only on this node.
    /// Returns null if there is no such image.</summary>
    public static string? WhyNodeMustStay(Draft draft, Node node)
    {
        var held = draft.Registry.On(node.Id).Repositories;
        var only = held.Keys.SelectMany(digest => held.Of(digest).Select(name => draft.Registry.Find(name, digest)!))
            .FirstOrDefault(manifest => manifest.NodeIds is [var id] && id == node.Id);
        return only is null ? null
            : only.Repository == MadeImages.Repository
                ? $"node {node.Hostname}: only this node has image {only.Digest}, which a service needs. Run `orc node "
                    + $"drain {node.Hostname} --wait`. If the machine is broken, use --force; the image is then lost"
            : $"node {node.Hostname}: only this node has image {only.Repository}@{only.Digest} of the cluster's "
                + "registry. Drain the node, and wait until `orc registry images` shows another node that has the "
                + "image. If the machine is broken, use --force; the image is then lost";
    }

    public static void NodeRemoved(Draft draft, string nodeId)
    {
        var held = draft.Registry.On(nodeId).Repositories;
        foreach (var (digest, name) in held.Keys.SelectMany(d => held.Of(d).Select(name => (d, name))))
        {
            var manifest = draft.Registry.Find(name, digest)!;
            var next = manifest.Clone();
            next.NodeIds.Remove(nodeId);
            EndRequest(next, nodeId);
            Forget(next.Failed, nodeId);
            Replace(draft, manifest, next);
        }
    }

    private static bool IsHolder(RegistryManifest manifest, string nodeId) =>
        manifest.NodeIds.Contains(nodeId) || manifest.AskedNodeIds.Contains(nodeId);

    // A node that had the content and lost it must fetch it again. If a node could not fetch the content, the failure
    // is recorded, so that the leader asks another node.
    private static void NoteFailure(RegistryManifest manifest, string nodeId, long nowMs)
    {
        if (manifest.NodeIds.Remove(nodeId))
        {
            manifest.AskedNodeIds.Add(nodeId);
            return;
        }
        Forget(manifest.Failed, nodeId);
        manifest.Failed.Add(new FailedCopy { NodeId = nodeId, AtMs = nowMs });
    }

    private static void EndRequest(RegistryManifest manifest, string nodeId)
    {
        manifest.AskedNodeIds.Remove(nodeId);
        if (manifest.Asked.FirstOrDefault(a => a.NodeId == nodeId) is { } asked)
            manifest.Asked.Remove(asked);
    }

    private static void Forget(RepeatedField<FailedCopy> failed, string nodeId)
    {
        if (failed.FirstOrDefault(f => f.NodeId == nodeId) is { } known)
            failed.Remove(known);
    }

    private static void Replace(Draft draft, RegistryManifest before, RegistryManifest after)
    {
        if (after.Equals(before))
            return;
        var repository = draft.Registry.Repositories[before.Repository].Put(after).At(draft.Revision);
        draft.Put(draft.Registry.Follow(before, after).Put(repository), before.Repository, before.Digest);
    }
}
