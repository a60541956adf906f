using Orchestrator.Model.Backups;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Stacks;

/// <summary>Renames a stack in two steps. The first gives its volumes their new names, while the stack runs on. The
/// first apply under the new name then removes the old stack in the same change.</summary>
public static class StackRenames
{
    private const int FormerNamesMost = 10;

    public static Stack? FindFormer(IEnumerable<Stack> stacks, string name) =>
        stacks.FirstOrDefault(stack => stack.RenamedTo == name && name.Length > 0);

    /// <summary>A source makes its previews anew under the new name, but nothing does that for the others.</summary>
    public static string? FindObstacle(ClusterState state, RenameStack rename) => state.Stacks.Values
        .Where(stack => stack.Preview is { Pull: null } && stack.Preview.Parent == rename.Name)
        .Where(stack => rename.To != rename.Name && stack.Spec.Volumes.Count > 0)
        .Select(stack => $"stack {rename.Name}: its previews would end with their data; first remove those with "
            + $"volumes, as with `orc preview rm {stack.Name}`")
        .FirstOrDefault();

    internal static Refusal? Begin(Draft draft, RenameStack rename)
    {
        if (draft.Level < FormatLevel.Fifth)
            return Refuse.Conflict(LevelErrors.TooEarly("orc stack rename"));
        if (draft.Stack(rename.Name) is not { Preview: null } stack)
            return Refuse.NotFound($"stack {rename.Name}: there is no such stack, or it is a preview");
        if (!Names.IsGood(rename.To))
            return Refuse.Invalid($"stack {ShortText.Line(rename.To, 100)}: the name must be {Names.Accepted}");
        if (draft.Stacks.Any(other => other != stack && (other.Name == rename.To || other.RenamedTo == rename.To)))
            return Refuse.Conflict($"stack {rename.To} exists already; choose another name, or remove it first");
        var volumes = Renames(draft, stack, rename.To).UnionBy(OtherRenames(draft, stack, rename.To), v => v.Name);
        foreach (var volume in volumes.ToList())
            if (VolumeRenames.Apply(draft, volume) is { } refusal)
                return refusal;
        if (CopyPolicy(draft, stack, rename.To) is { } conflict)
            return conflict;
        draft.Amend(new Stack(stack) { RenamedTo = rename.To == stack.Name ? "" : rename.To });
        return null;
    }

    /// <summary>Refuses the first apply under the new name while a volume still has the old one.</summary>
    internal static Refusal? CheckVolumes(Draft draft, string name) =>
        draft.Stack(name) is null && FindFormer(draft.RenamedStacks, name) is { } former
        && OtherRenames(draft, former, name).Any(volume => draft.Volume(volume.Name)!.KnownAs.Length == 0)
            ? Refuse.Conflict($"stack {name}: a volume was added after the rename, and would stay behind; repeat "
                + $"`orc stack rename {former.Name} {name}`")
            : null;

    /// <summary>Removes the stack whose place a new one takes, and returns it. A part cannot stand for a whole stack.
    /// </summary>
    internal static Stack? End(Draft draft, PutStack put)
    {
        var name = put.Spec.Name;
        if (put.Parts.Count > 0 || draft.Stack(name) is not null
            || FindFormer(draft.RenamedStacks, name) is not { } former)
            return null;
        StackChanges.Remove(draft, former.Name);
        foreach (var volume in draft.Volumes.Where(volume => volume.Stack == former.Name).ToList())
            draft.Edit(volume.Name).Stack = name;
        foreach (var own in put.Spec.Networks.Where(network => !network.External))
            if (draft.Network(NetworkNames.IdOf(name, own)) is { } named && named.Stack == former.Name)
                draft.Put(new Network(named) { Stack = name });
        FollowingSchedules.RenameStack(draft, former.Name, name);
        // A later stack of the old name must not reach the data that has gone to the new one.
        if (draft.Accounts.PolicyOf(former.Name).Permits is { Count: > 0 } permits)
            PolicyChanges.Update(draft, new UpdatePolicyRequest { Stack = former.Name, Deny = { permits } });
        var alerts = draft.Alerts.Clone();
        foreach (var channel in alerts.Channels.Where(channel => channel.Stack == former.Name))
            channel.Stack = name;
        draft.Alerts = alerts;
        return former;
    }

    internal static IEnumerable<string> NamesAfter(Stack? known, Stack? former) =>
        former?.FormerNames.Append(former.Name).TakeLast(FormerNamesMost) ?? known?.FormerNames ?? [];

    private static Refusal? CopyPolicy(Draft draft, Stack stack, string to)
    {
        var policies = draft.Accounts.Policies;
        if (to == stack.RenamedTo || !policies.TryGetValue(stack.Name, out var policy))
            return null;
        StackPolicy CopyFor(string name) => new StackPolicy(policy) { Stack = name };
        if (policies.TryGetValue(to, out var other) && !IsPartOf(other, policy))
            return Refuse.Conflict(
                $"the name {to} has other permits, quotas or demands than stack {stack.Name}; take them back first, so "
                + $"that it gets those of {stack.Name}");
        if (CopyFor(stack.RenamedTo).Equals(policies.GetValueOrDefault(stack.RenamedTo)))
            policies = policies.Remove(stack.RenamedTo);
        draft.Accounts = draft.Accounts with { Policies = policies.SetItem(to, CopyFor(to)) };
        return null;
    }

    private static bool IsPartOf(StackPolicy part, StackPolicy whole) => !part.Permits.Except(whole.Permits).Any()
        && part.Quota?.Equals(whole.Quota) != false && part.Demands?.Equals(whole.Demands) != false;

    // A volume with `name:` in the file keeps that name, as it would with Docker.
    private static IEnumerable<RenameVolume> Renames(Draft draft, Stack stack, string to)
    {
        var present = stack.RenamedTo.Length > 0 ? stack.RenamedTo : stack.Name;
        var slots = draft.Volumes.Where(volume => volume.Stack == stack.Name).SelectMany(v => v.Slots()).Distinct();
        var names = from slot in slots
                    from spec in stack.Spec.Services
                    from pair in UsualNames(present, spec, slot).Zip(UsualNames(to, spec, slot))
                    where pair.First is not null && pair.First != pair.Second
                    select pair;
        return from pair in names.Distinct()
               let volume = VolumeRenames.Find(draft.Volumes, pair.First!) ?? draft.Volume(pair.First!)
               where volume is not null
               select new RenameVolume { Name = volume.Name, To = pair.Second };
    }

    // No service may mount a volume at present, for example because its profile is off.
    private static IEnumerable<RenameVolume> OtherRenames(Draft draft, Stack stack, string to) =>
        from volume in draft.Volumes
        where volume.Stack == stack.Name && !HasFixedName(stack.Spec, volume)
        let name = volume.PresentName()
        let prefix = new[] { stack.Name, stack.RenamedTo }
            .Where(each => name.StartsWith($"{each}_", StringComparison.Ordinal)).MaxBy(each => each.Length)
        where prefix is not null && prefix != to
        select new RenameVolume { Name = volume.Name, To = to + name[prefix.Length..] };

    private static bool HasFixedName(StackSpec stack, Volume volume) => stack.Volumes
        .SelectMany(declared => new[] { declared.Id, declared.ExternalName })
        .Any(name => $"{volume.PresentName()}.".StartsWith($"{name}.", StringComparison.Ordinal));

    // The volumes with the names of the other identity count, too, because a slot may have kept one of them.
    private static IEnumerable<string?> UsualNames(string stack, ServiceSpec spec, int slot) =>
    [
        .. from mount in spec.Container.Mounts
           from isStable in (bool[])[false, true]
           let plain = WithoutKept(mount)
           select VolumeNames.OfSlot(stack, new ServiceSpec(spec) { StableIdentity = isStable }, plain, slot),
        .. spec.Container.UnnamedVolumes.Select(path => VolumeNames.OfSlot(stack, spec.Name, slot, path)),
    ];

    private static MountSpec WithoutKept(MountSpec mount)
    {
        var plain = mount.Clone();
        plain.KeptVolumes.Clear();
        return plain;
    }
}
