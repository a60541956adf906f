using Orchestrator.Compose.Fields;
using Orchestrator.Model;

namespace Orchestrator.Compose.Services;

internal static class DeployReader
{
    private static readonly Keys<ServiceDraft> s_keys = new("deploy")
    {
        { "mode", ReadMode },
        { "replicas", (f, s) => s.Spec.Replicas = (s.DeployReplicas = f.Integer(0)) ?? 1 },
        { "labels", (f, s) => KeyValues.ReadLabels(f, s.Spec.Labels) },
        { "endpoint_mode", EndpointReader.ReadMode },
        { "resources", ReadResources },
        { "x-orc-autoscale", AutoscaleReader.Read },
        { "placement", (f, s) => PlacementReader.Read(f, s) },
        { "restart_policy", RestartReader.ReadPolicy },
        { "update_config", (f, s) => s.Spec.Update = RolloutReader.ReadUpdate(f) },
        { "rollback_config", (f, s) => s.Spec.Rollback = RolloutReader.ReadRollback(f) },
        IdentityReader.OwnKeys,
        EndpointReader.OwnKeys,
        JobReader.OwnKeys,
    };

    private static readonly Keys<ServiceDraft> s_resourceKeys = new("resources")
    {
        { "limits", (f, s) => s_limitKeys!.Read(f, s.Limits) },
        { "reservations", (f, s) => s_reservationKeys!.Read(f, s) },
    };

    private static readonly Keys<Resources> s_limitKeys = new("limits", UnsupportedKeys.Resources)
    {
        { "cpus", (f, r) => r.NanoCpus = ValueReaders.NanoCpus(f) ?? 0 },
        { "memory", (f, r) => r.MemoryBytes = LimitReader.MemoryLimit(f) ?? 0 },
        { "pids", (f, r) => r.Pids = Math.Max(f.Integer(-1) ?? 0, 0) },
    };

    private static readonly Keys<ServiceDraft> s_reservationKeys = new("reservations", UnsupportedKeys.Resources)
    {
        { "cpus", (f, s) => Reservations(s).NanoCpus = ValueReaders.NanoCpus(f) ?? 0 },
        { "memory", (f, s) => Reservations(s).MemoryBytes = ValueReaders.Bytes(f) ?? 0 },
        { "generic_resources", (f, s) => GenericResourceReader.Read(f, Reservations(s)) },
        { "devices", GpuReader.ReadReserved },
    };

    public static IEnumerable<string> Keys => s_keys;

    public static void Read(Field field, ServiceDraft service) => s_keys.Read(field, service);

    private static void ReadMode(Field field, ServiceDraft service)
    {
        var mode = field.OneOf("replicated", "global", "replicated-job", "global-job");
        if (mode is "global" or "global-job")
            service.Spec.Mode = ServiceMode.Global;
        if (mode is "replicated-job" or "global-job")
            service.Spec.Job ??= new JobSpec();
        service.Stack.Afterwards(() =>
        {
            if (service is { Spec.Mode: ServiceMode.Global, DeployReplicas: not null })
                field.Refuse(
                    $"got \"{mode}\", which runs once on every node, but `deploy.replicas` asks for a number of "
                    + "replicas; leave one of them out");
            // Change the restart policy "any" of a job to "on-failure", because a job that has succeeded must not start
            // again.
            if (mode is "replicated-job" or "global-job" && (service.Spec.Restart ??= new RestartPolicy()).Condition == RestartCondition.Any)
                service.Spec.Restart.Condition = RestartCondition.OnFailure;
        });
    }

    private static Resources Reservations(ServiceDraft service) => service.Spec.Reservations ??= new Resources();

    private static void ReadResources(Field field, ServiceDraft service)
    {
        s_resourceKeys.Read(field, service);
        CheckReservations(field, service.Spec);
    }

    public static void CheckReservations(Field field, ServiceSpec spec)
    {
        if (spec is not { Limits: { } limits, Reservations: { } reservations })
            return;
        if (limits.NanoCpus > 0 && reservations.NanoCpus > limits.NanoCpus)
            field.RefuseKey(
                $"reserves {Amount.Cpus(reservations.NanoCpus)}, which is more than its limit of "
                + $"{Amount.Cpus(limits.NanoCpus)}; reserve less, or raise the limit");
        if (limits.MemoryBytes > 0 && reservations.MemoryBytes > limits.MemoryBytes)
            field.RefuseKey(
                $"reserves {Amount.Bytes(reservations.MemoryBytes)} of memory, which is more than its limit of "
                + $"{Amount.Bytes(limits.MemoryBytes)}; reserve less, or raise the limit");
    }
}
