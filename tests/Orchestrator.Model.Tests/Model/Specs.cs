using Orchestrator.Model;

namespace Orchestrator.Tests.Model;

/// <summary>Creates the specs and operations that tests need, with short calls.</summary>
internal static class Specs
{
    public static NodeDescription Node(long cpus, long memoryMiB) => new()
    {
        NanoCpus = cpus * 1_000_000_000,
        MemoryBytes = memoryMiB << 20,
        Os = "linux",
        Architecture = "amd64",
    };

    /// <summary>Returns a stack with a single network, "default", which all of its services use.</summary>
    public static StackSpec Stack(string name, params IEnumerable<ServiceSpec> services)
    {
        var stack = new StackSpec { Name = name, Services = { services }, Networks = { new NetworkSpec { Name = "default" } } };
        foreach (var service in stack.Services.Where(s => s.Networks.Count == 0))
            service.Networks.Add(new NetworkAttachment { Network = "default" });
        return stack;
    }

    public static ServiceSpec Service(string name, int replicas = 1, string image = "app") =>
        new() { Name = name, Replicas = replicas, Container = new() { Image = image } };

    public static ServiceSpec Reserve(this ServiceSpec service, double cpus, long memoryMiB)
    {
        service.Reservations = new() { NanoCpus = (long)(cpus * 1e9), MemoryBytes = memoryMiB << 20 };
        return service;
    }

    public static ServiceSpec With(this ServiceSpec service, Action<ServiceSpec> change)
    {
        change(service);
        return service;
    }

    public static StackSpec With(this StackSpec stack, Action<StackSpec> change)
    {
        change(stack);
        return stack;
    }

    /// <summary>Declares the volumes that the stack's services mount.</summary>
    public static StackSpec WithItsVolumes(this StackSpec stack)
    {
        var mounts = stack.Services.SelectMany(s => s.Container.Mounts).Where(m => m is { Type: MountType.Volume, External: false, Source.Length: > 0 });
        stack.Volumes.AddRange(mounts.DistinctBy(m => m.Source).Select(m => new VolumeSpec { Name = m.Source, Ephemeral = m.Ephemeral, DriverOptions = { m.DriverOptions } }));
        return stack;
    }

    /// <summary>Declares the external networks that the stack's services use.</summary>
    public static StackSpec WithItsNetworks(this StackSpec stack)
    {
        stack.Networks.AddRange(stack.Services.SelectMany(s => s.Networks).Where(n => n.NetworkId.Length > 0).DistinctBy(n => n.NetworkId)
            .Select(n => new NetworkSpec { Name = n.Network, Id = n.NetworkId, External = true }));
        return stack;
    }

    /// <summary>Mounts a volume of the stack into the service.</summary>
    public static ServiceSpec Mount(this ServiceSpec service, string volume, bool ephemeral = false)
    {
        service.Container.Mounts.Add(new MountSpec { Source = volume, Target = "/" + volume, Ephemeral = ephemeral });
        return service;
    }

    /// <summary>Mounts a path of the node into the service.</summary>
    public static ServiceSpec Bind(this ServiceSpec service, string path, bool readOnly = false) => service.With(s =>
        s.Container.Mounts.Add(new MountSpec
        {
            Type = MountType.Bind, Source = path, Target = $"/mount{s.Container.Mounts.Count}", ReadOnly = readOnly,
        }));

    public static NodeDescription With(this NodeDescription description, Action<NodeDescription> change)
    {
        change(description);
        return description;
    }

    /// <summary>Returns the operation that applies a stack, with the contents of all secrets that it refers
    /// to.</summary>
    public static Operation Put(StackSpec spec) => new() { PutStack = new() { Spec = spec, Secrets = { Contents(spec) } } };

    public static IEnumerable<Secret> Contents(StackSpec spec) => spec.Services.SelectMany(s => s.Container.Secrets).DistinctBy(m => m.Version)
        .Select(m => new Secret { Version = m.Version, Kind = m.Kind, Stack = spec.Name, Name = m.Source })
        .Concat(spec.Services.SelectMany(s => s.Http).Where(r => r.CertificateVersion.Length > 0).DistinctBy(r => r.CertificateVersion)
            .Select(r => new Secret { Version = r.CertificateVersion, Stack = spec.Name, Name = r.Certificate }));

    /// <summary>Adds a secret to the stack, and mounts this version of its content into the service.</summary>
    public static StackSpec WithSecret(this StackSpec stack, string service, string name, string version) => stack.With(s =>
    {
        s.Secrets.Add(new SecretSpec { Name = name, Version = version });
        s.Services.Single(o => o.Name == service).Container.Secrets.Add(new SecretMount { Source = name, Target = $"/run/secrets/{name}", Version = version });
    });

    /// <summary>Adds an HTTP route to the service. A route with TLS uses this version of its certificate.</summary>
    public static ServiceSpec Route(this ServiceSpec service, string host, string path = "/", string certificate = "") =>
        service.With(s => s.Http.Add(new HttpRoute { Host = host, Path = path, Port = 8080, Certificate = certificate.Length > 0 ? "tls" : "", CertificateVersion = certificate }));

    public static Operation Scale(string serviceId, int replicas) => new() { ScaleService = new() { ServiceId = serviceId, Replicas = replicas } };
}
