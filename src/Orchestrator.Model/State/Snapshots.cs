using Google.Protobuf;

namespace Orchestrator.Model.State;

/// <summary>Converts a state to a snapshot and back. The spec of a replica is stored only if it differs from the spec
/// of its service.</summary>
internal static class Snapshots
{
    public static StateSnapshot Write(ClusterState state)
    {
        var snapshot = new StateSnapshot { Revision = state.Revision, Term = state.Term, Cluster = state.Cluster };
        snapshot.Stacks.AddRange(state.Stacks.Values);
        snapshot.Services.AddRange(state.Services.Values);
        snapshot.Networks.AddRange(state.Networks.Values);
        snapshot.Nodes.AddRange(state.Nodes.Values);
        snapshot.Replicas.AddRange(state.Replicas.Values.Select(r => WithoutRepeatedSpec(r, state.Services.GetValueOrDefault(r.ServiceId))));
        snapshot.Volumes.AddRange(state.Volumes.Values);
        snapshot.Answered.AddRange(state.Answered.OldestFirst);
        snapshot.Secrets.AddRange(state.Secrets.Values);
        snapshot.Repositories.AddRange(state.Registry.Repositories.Values.Select(RecordOf));
        snapshot.RegistryUsers.AddRange(state.Registry.Users.Values);
        state.Access.WriteTo(snapshot);
        snapshot.Accounts = state.Accounts.ToSnapshot();
        snapshot.Alerts = state.Alerts.CalculateSize() > 0 ? state.Alerts : null;
        snapshot.Audit.AddRange(state.Audit.Records);
        snapshot.Histories.AddRange(state.Histories.Values);
        snapshot.KeptHostnames.Add(state.KeptHostnames);
        snapshot.Sources.AddRange(state.Sources.Values);
        return snapshot;
    }

    public static ClusterState Read(StateSnapshot snapshot)
    {
        var state = new ClusterState
        {
            Revision = snapshot.Revision,
            Term = snapshot.Term,
            Cluster = snapshot.Cluster?.Clone(),
            Networks = ClusterState.ById<Network>().AddRange(snapshot.Networks.Select(n => KeyValuePair.Create(n.Id, n.Clone()))),
            Volumes = ClusterState.ById<Volume>().AddRange(snapshot.Volumes.Select(v => KeyValuePair.Create(v.Name, v.Clone()))),
            Secrets = ClusterState.ById<Secret>().AddRange(snapshot.Secrets.Select(s => KeyValuePair.Create(s.Version, s.Clone()))),
            Registry = RegistryOf(snapshot),
            Access = AccessRecords.From(snapshot),
            Accounts = AccountRecords.From(snapshot.Accounts),
            Alerts = snapshot.Alerts ?? new(),
            Audit = AuditTrail.From(snapshot.Audit),
            KeptHostnames = ClusterState.Empty.KeptHostnames.AddRange(snapshot.KeptHostnames),
            Sources = ClusterState.ById(snapshot.Sources, source => source.Name),
            Answered = snapshot.Answered.Aggregate(Answers.None, (answers, a) => answers.Add(a.RequestId, a.Result.Clone())),
        };
        var draft = new Draft(state, snapshot.Revision, snapshot.Term, 0);
        foreach (var stack in snapshot.Stacks)
            draft.Amend(stack.Clone());
        foreach (var node in snapshot.Nodes)
            draft.Load(node.Clone());
        foreach (var service in snapshot.Services)
            draft.Load(service.Clone());
        foreach (var replica in snapshot.Replicas)
            draft.Load(WithSpec(replica, draft));
        foreach (var history in snapshot.Histories)
            draft.Put(history.Applies[0].Stack, history);
        draft.Finish();
        return draft.ToState(state.Answered);
    }

    /// <summary>Returns the bytes that the digest of a state is computed from. The messages of refusals are left out,
    /// because another release may word them differently.</summary>
    public static byte[] DigestedBytes(ClusterState state)
    {
        var snapshot = Write(state);
        snapshot.Answered.Clear();
        snapshot.Answered.AddRange(state.Answered.OldestFirst.Select(WithoutMessage));
        return CanonicalBytes(snapshot);
    }

    /// <summary>Writes the entries of maps sorted by key, because protobuf gives them no fixed order. Otherwise equal
    /// states could have different bytes.</summary>
    public static byte[] CanonicalBytes(StateSnapshot snapshot)
    {
        var bytes = new byte[snapshot.CalculateSize()];
        var output = new CodedOutputStream(bytes) { Deterministic = true };
        snapshot.WriteTo(output);
        output.CheckNoSpaceLeft();
        return bytes;
    }

    private static RegistryRepository RecordOf(Repository repository) => new()
    {
        Name = repository.Name,
        Revision = repository.Revision,
        Manifests = { repository.Manifests.Values },
        Tags = { repository.Tags.Values },
    };

    private static RegistryRecords RegistryOf(StateSnapshot snapshot)
    {
        var registry = RegistryRecords.None with
        {
            Users = ClusterState.ById<RegistryUser>()
                .AddRange(snapshot.RegistryUsers.Select(u => KeyValuePair.Create(u.Name, u.Clone()))),
        };
        foreach (var record in snapshot.Repositories.Select(r => r.Clone()))
        {
            var filled = record.Manifests.Aggregate(new Repository(record.Name), (all, manifest) => all.Put(manifest));
            filled = record.Tags.Aggregate(filled, (all, tag) => all.Put(tag)).At(record.Revision);
            registry = record.Manifests.Aggregate(registry.Put(filled), (all, manifest) => all.Follow(null, manifest));
        }
        return registry;
    }

    private static AnsweredRequest WithoutMessage(AnsweredRequest answered)
    {
        if (answered.Result.Refusal is null)
            return answered;
        var copy = answered.Clone();
        copy.Result.Refusal.Message = "";
        return copy;
    }

    private static Replica WithoutRepeatedSpec(Replica replica, Service? service)
    {
        if (service is null || replica.SpecRevision != service.SpecRevision || !replica.Spec.Equals(service.Spec))
            return replica;
        var copy = replica.Copy();
        copy.Spec = null;
        return copy;
    }

    private static Replica WithSpec(Replica replica, Draft draft)
    {
        var copy = replica.Clone();
        copy.Spec ??= draft.Service(replica.ServiceId)!.Spec;
        return copy;
    }
}
