using Orchestrator.Model.Images;
using Orchestrator.Model.Networks;
using Orchestrator.Model.Placement;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Orchestrator.Model.Users;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Servers;

/// <summary>Changes of the cluster's settings, and of the list of its servers.</summary>
internal static class ServerChanges
{
    public static Refusal? PutCluster(Draft draft, Cluster cluster)
    {
        if (cluster.Id.Length == 0)
            return Refuse.Invalid("cluster: id is empty");
        if (draft.Cluster is { } known && known.Id != cluster.Id)
            return Refuse.Conflict($"cluster: id is {known.Id} and cannot become {cluster.Id}");
        var next = cluster.Clone();
        next.ClockShiftMs = draft.Cluster?.ClockShiftMs ?? 0;
        if (draft.Cluster is not null)
            next.FormatLevel = draft.Cluster.FormatLevel;
        draft.Put(next);
        return null;
    }

    public static Refusal? RaiseLevel(Draft draft, int level)
    {
        if (draft.Cluster is not { } cluster)
            return Refuse.NotFound("cluster: there is none yet");
        if (level <= draft.Level)
            return null;
        var next = cluster.Clone();
        next.FormatLevel = level;
        draft.Put(next);
        if (draft.Level < FormatLevel.Second)
            VolumeChanges.NoteSlots(draft);
        if (draft.Level < FormatLevel.Third && level >= FormatLevel.Third)
            PathChanges.RecordAll(draft);
        if (draft.Level < FormatLevel.Fourth && level >= FormatLevel.Fourth)
        {
            HostnameChanges.RecordAll(draft);
            IdentityChanges.NameAll(draft);
        }
        if (draft.Level < FormatLevel.Fifth && level >= FormatLevel.Fifth)
            UseRecords.RecordAll(draft);
        if (draft.Level < FormatLevel.Eighth && level >= FormatLevel.Eighth)
        {
            VolumeChanges.RecordDevices(draft);
            WriterLeases.NoteAll(draft);
            VolumeDepartures.HoldBack(draft);
            EarlierMakers.RecordAll(draft);
            PreviewDataChanges.CloseAll(draft);
        }
        return null;
    }

    public static Refusal? UpdateCluster(Draft draft, UpdateCluster update)
    {
        if (draft.Cluster is not { } cluster)
            return Refuse.NotFound("cluster: there is none yet");
        if (update.RebalanceAfterMs < 0)
            return Refuse.Invalid($"cluster: rebalance-after is {update.RebalanceAfterMs} ms; it must be 0 (5 min) or more");
        if (draft.Level < FormatLevel.Second)
        {
            // Below this format level, servers of the first release apply the same change. They ignore these settings,
            // so this server must ignore them, too. Otherwise the servers' states would differ.
            update = update.Clone();
            update.ClearRegistryCopies();
            update.ClearNeededLoginsOnly();
        }
        if (update.HasRegistryCopies && update.RegistryCopies is < 0 or > RegistryRules.CopiesMost)
            return Refuse.Invalid(
                $"cluster: registry-copies is {update.RegistryCopies}; it must be 0 (2) to {RegistryRules.CopiesMost}");
        var next = cluster.Clone();
        if (update.HasSubnetPool && draft.Level >= FormatLevel.Third)
            next.SubnetPool = update.SubnetPool;
        if (next.SubnetPool.Length > 0 && !SubnetPool.IsValid(next.SubnetPool))
            return Refuse.Invalid($"cluster: subnet-pool is '{next.SubnetPool}'; it must be {SubnetPool.Accepted}");
        if (update.HasTraefikLabels && draft.Level >= FormatLevel.Third)
            next.TraefikLabels = update.TraefikLabels;
        if (next.TraefikLabels.Length > 0 && !RouteFacts.LabelModes.Contains(next.TraefikLabels))
            return Refuse.Invalid(
                $"cluster: traefik-labels is '{next.TraefikLabels}'; it must be warn, routes or ignore");
        if (update.HasName && draft.Level >= FormatLevel.Fourth)
            next.Name = update.Name;
        if (next.Name.Length > 0 && !Names.IsGood(next.Name))
            return Refuse.Invalid(
                $"cluster: name is '{ShortText.Line(next.Name, 70)}'; it must be letters, digits, '-' or '_'");
        if (update.HasWireguard && draft.Level >= FormatLevel.Fourth)
            next.Wireguard = update.Wireguard;
        if (update.HasWireguard && draft.Level >= FormatLevel.Eighth)
            next.DeclinesWireguard = !update.Wireguard;
        if (next.Wireguard != cluster.Wireguard && WireGuardSetting.Obstacle(draft.Nodes, next.Wireguard) is { } why)
            return Refuse.Conflict($"cluster: wireguard cannot be turned {(next.Wireguard ? "on" : "off")}: {why}");
        if (SilenceChanges.Apply(draft, update, next) is { } refusal)
            return refusal;
        if (update.HasRegistryTags && draft.Level >= FormatLevel.Sixth)
            next.RegistryTags = update.RegistryTags;
        if (next.RegistryTags < 0)
            return Refuse.Invalid($"cluster: registry-tags is {next.RegistryTags}; it must be 0 (all) or more");
        if (update.HasDefaults && draft.Level >= FormatLevel.Seventh)
            next.Defaults = update.Defaults;
        if (!DefaultKeys.IsSet(next.Defaults))
            return Refuse.Invalid($"cluster: defaults is '{ShortText.Of(next.Defaults, 20)}'; it must be 2027 or none");
        if (update.HasRegistryCopies)
            next.RegistryCopies = update.RegistryCopies;
        if (update.HasNeededLoginsOnly)
            next.NeededLoginsOnly = update.NeededLoginsOnly;
        if (update.HasRebalance)
            next.Rebalance = update.Rebalance;
        if (update.HasRebalanceAfterMs)
            next.RebalanceAfterMs = update.RebalanceAfterMs;
        if (update.HasAcmeDirectory || update.HasAcmeEmail || update.HasAcmeRootPem)
            next.Acme ??= new();
        if (update.HasAcmeDirectory)
            next.Acme.Directory = update.AcmeDirectory;
        if (update.HasAcmeEmail)
            next.Acme.Email = update.AcmeEmail;
        if (update.HasAcmeRootPem)
            next.Acme.RootPem = update.AcmeRootPem;
        draft.Put(next);
        return null;
    }

    public static Refusal? PutServer(Draft draft, ServerMember? server)
    {
        if (draft.Cluster is not { } cluster)
            return Refuse.NotFound("server: there is no cluster yet; put the cluster first");
        if (server is null || server.Id.Length == 0)
            return Refuse.Invalid("server: id is empty");
        var next = cluster.Clone();
        var others = next.Servers.Where(s => s.Id != server.Id);
        Replace(next, others.Append(server.Clone()));
        draft.Put(next);
        return null;
    }

    public static Refusal? RemoveServer(Draft draft, RemoveServer remove)
    {
        var id = remove.Id;
        if (draft.Cluster?.Servers.Any(s => s.Id == id) != true)
            return Refuse.NotFound($"server {id}: not a member");
        var next = draft.Cluster.Clone();
        Replace(next, next.Servers.Where(s => s.Id != id));
        draft.Put(next);
        if (remove.Revoke && draft.Level >= FormatLevel.Second)
            AccessChanges.Revoke(draft, CredentialKind.CredentialServer, id, barred: true);
        return null;
    }

    public static Refusal? SetDataKey(Draft draft, string id)
    {
        if (draft.Cluster is not { } cluster)
            return Refuse.NotFound("cluster: there is none yet");
        if (cluster.DataKeyId.Length > 0 && cluster.DataKeyId != id)
            return Refuse.Conflict($"cluster: its data key is {cluster.DataKeyId} and cannot become {id}");
        var next = cluster.Clone();
        next.DataKeyId = id;
        draft.Put(next);
        return null;
    }

    public static Refusal? LockDataKey(Draft draft, LockDataKey change)
    {
        if (draft.Cluster is not { DataKeyId.Length: > 0 } cluster)
            return Refuse.NotFound("cluster: it has no data key yet");
        if (change.KeyId.Length > 0 && change.KeyId != cluster.DataKeyId)
            return Refuse.Conflict("the key for secrets was replaced meanwhile; try again");
        if (cluster.LockedKey != change.InsteadOf)
            return Refuse.Conflict("cluster: somebody else has just locked it or changed its unlock key");
        var next = cluster.Clone();
        next.LockedKey = change.LockedKey;
        draft.Put(next);
        return null;
    }

    public static Refusal? SetLocked(Draft draft, SetServerLocked change)
    {
        if (draft.Cluster?.Servers.Any(s => s.Id == change.ServerId) != true)
            return Refuse.NotFound($"server {change.ServerId}: not a member");
        var next = draft.Cluster.Clone();
        next.Servers.First(s => s.Id == change.ServerId).Locked = change.Locked;
        draft.Put(next);
        return null;
    }

    private static void Replace(Cluster cluster, IEnumerable<ServerMember> servers)
    {
        var sorted = servers.OrderBy(s => s.Id, StringComparer.Ordinal).ToList();
        cluster.Servers.Clear();
        cluster.Servers.AddRange(sorted);
    }
}
