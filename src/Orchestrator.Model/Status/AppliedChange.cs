using Orchestrator.Model.Isolating;

namespace Orchestrator.Model.Status;

/// <summary>The change that a command waits for.</summary>
/// <param name="Revision">The revision of the change. States of the stack before it are ignored, because they do not
/// contain the change.</param>
/// <param name="Spec">The stack as it was applied, or null for other changes.</param>
public sealed record AppliedChange(ulong Revision, StackSpec? Spec = null)
{
    /// <summary>The services whose replicas a demand replaces, or null for other changes. A demand is complete when
    /// these have their limits, whatever their rollouts wait for.</summary>
    public IReadOnlyCollection<string>? Demanded { get; init; }

    /// <summary>The names of the only services that count, or null if all do.</summary>
    public IReadOnlyCollection<string>? Judged { get; init; }

    /// <summary>True if a service counts as up once its replicas have started, as for <c>docker compose up -d</c>.
    /// </summary>
    public bool AwaitsOnlyStarts { get; init; }

    /// <summary>The services that must complete, although no deployed service waits for that.</summary>
    public IReadOnlyCollection<string> Completing { get; init; } = [];

    /// <summary>An apply does not answer for the services that it has left alone.</summary>
    public static AppliedChange Of(ApplyStackResponse answer) => new AppliedChange(answer.Revision, answer.Resolved)
    {
        Judged = answer.Kept.Count == 0 ? null : [.. answer.Resolved.Services.Select(s => s.Name).Except(answer.Kept)],
    };

    public ServiceSpec? SpecOf(string service) => Spec?.Services.FirstOrDefault(s => s.Name == service);

    /// <summary>Returns the version that this change gave the service, if the service has another version by now, for
    /// example after a rollback. Returns null if that version is still the current one.</summary>
    public ServiceVersion? LeftVersion(Service service)
    {
        if (SpecOf(service.Name) is { } own)
            return IsSame(own, service.Spec) ? null : service.History.LastOrDefault(v => IsSame(own, v.Spec));
        return Revision == 0 || service.SpecRevision >= Revision
            ? null
            : service.History.LastOrDefault(v => v.SpecRevision >= Revision && v.Message.Length > 0);
    }

    /// <summary>Returns whether two specs are the same version of a service. The number of replicas is ignored, because
    /// scaling does not create a new version.</summary>
    public static bool IsSame(ServiceSpec own, ServiceSpec other)
    {
        (own, other) = (own.WithoutDemands(), other.WithoutDemands());
        if (own.Replicas == other.Replicas)
            return own.Equals(other);
        var scaled = own.Clone();
        scaled.Replicas = other.Replicas;
        return scaled.Equals(other);
    }
}
