using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Values;
using Orchestrator.Model;

namespace Orchestrator.Compose.Services;

/// <summary>Reads the key <c>build</c> of a service.</summary>
internal static class BuildReader
{
    private static readonly Keys<BuildDraft> s_keys = new("build")
    {
        { "context", (f, d) => d.Build.Context = Place(f) },
        { "dockerfile", (f, d) => d.Build.Dockerfile = f.Text("the path of a Dockerfile") },
        { "dockerfile_inline", (f, d) => d.Build.DockerfileText = f.Text("the text of a Dockerfile") },
        { "args", ReadArguments },
        { "target", (f, d) => d.Build.Target = f.Text("the name of a stage") ?? "" },
        { "labels", ReadLabels },
        { "tags", (f, d) => d.Build.Tags = Words(f, "a name for the image") },
        { "platforms", ReadPlatforms },
        { "cache_from", ReadCacheImages },
        { "cache_to", ReadCacheTargets },
        { "no_cache", (f, d) => d.Build.NoCache = f.Flag() ?? false },
        { "no_cache_filter", (f, d) => d.Build.NoCacheStages = Words(f, "the name of a stage") },
        { "pull", (f, d) => d.Build.Pull = f.Flag() ?? false },
        { "secrets", ReadSecrets },
        { "ssh", (f, d) => d.Build.Ssh = Ssh(f) },
        { "network", (f, d) => d.Build.Network = f.Text("none, host or a network") is { } name and not "default" ? name
            : "" },
        { "shm_size", (f, d) => d.Build.ShmBytes = ValueReaders.Bytes(f) ?? 0 },
        { "extra_hosts", ReadHosts },
        { "additional_contexts", ReadContexts },
        { "entitlements", ReadEntitlements },
        { "isolation", (f, _) => f.RefuseIf(
            f.Text("default") is not (null or "default"), "Linux knows only the isolation default; leave it out") },
        { "privileged", (f, _) => f.RefuseIf(
            f.Flag() == true, "steps are not privileged as a whole; write RUN --security=insecure in the Dockerfile") },
        { "ulimits", (f, _) => f.RefuseKey("steps have the limits of the agent; run `ulimit` in the step instead") },
        { "provenance", Attestation },
        { "sbom", Attestation },
        { "x-orc-timeout", (f, d) => d.Build.TimeoutMs = ValueReaders.Duration(f) },
    };

    public static IEnumerable<string> Keys => s_keys;

    public static void Read(Field field, ServiceDraft service)
    {
        var draft = new BuildDraft(new ServiceBuild { Service = service.Spec.Name }, service.Stack);
        if (field.IsMapping)
            s_keys.Read(field, draft);
        else
            draft.Build.Context = Place(field);
        Finish(field, draft.Build);
        service.Stack.Builds.Add(draft.Build);
        service.Afterwards(() => draft.Build.Isolation = service.Container.Isolation);
        service.Afterwards(() => Name(service, draft.Build));
    }

    /// <summary>An image without a name gets that of Docker Compose.</summary>
    private static void Name(ServiceDraft service, ServiceBuild build)
    {
        build.IsNamed = service.Container.Image.Length > 0;
        if (!build.IsNamed)
            service.Container.Image = $"{service.Stack.Spec.Name}-{service.Spec.Name}".ToLowerInvariant();
        build.Image = service.Container.Image;
        build.PullPolicy = service.PullPolicy;
        if (service.Spec.Platform.Length > 0)
            build.Platforms = [service.Spec.Platform];
    }

    private static void Finish(Field field, ServiceBuild build)
    {
        if (build.Context.Length == 0)
            build.Context = Path.GetFullPath(field.PathOf("."));
        if (build is { Dockerfile: not null, DockerfileText: not null })
            field.RefuseKey("has both dockerfile and dockerfile_inline; keep one of them");
        if (build.Dockerfile is { } dockerfile && !BuildPlaces.IsRemote(build.Context))
            build.Dockerfile = Path.GetFullPath(Path.Combine(build.Context, dockerfile));
    }

    private static string Place(Field field)
    {
        var text = field.Text("a directory or a URL") ?? "";
        return text.Length == 0 || BuildPlaces.IsRemote(text) ? text : Path.GetFullPath(field.PathOf(text));
    }

    private static List<string> Words(Field field, string accepted) =>
        [.. field.OneOrMany().Select(i => i.Text(accepted)).OfType<string>().Where(w => w.Length > 0)];

    private static void ReadPlatforms(Field field, BuildDraft draft) =>
        draft.Build.Platforms = Words(field, "a platform such as linux/amd64");

    /// <summary>
    /// Reads the images of `cache_from`. Other kinds of caches are ignored, because the file may also be used with
    /// Docker.
    /// </summary>
    private static void ReadCacheImages(Field field, BuildDraft draft)
    {
        var all = Words(field, "an image");
        var images = all.Where(i => !i.Contains('=', StringComparison.Ordinal)
            || i.Split(',').Contains("type=registry")).ToList();
        field.WarnIf(images.Count < all.Count, "can name only images; the other caches have no effect");
        draft.Build.CacheFrom = images;
    }

    private static void ReadCacheTargets(Field field, BuildDraft draft)
    {
        var all = Words(field, "type=inline");
        draft.Build.WritesCache = all.Any(IsInline);
        field.WarnIf(!all.All(IsInline), "has an effect only with type=inline");

        static bool IsInline(string target) => target.Split(',') is ["inline" or "type=inline", ..];
    }

    private static void ReadArguments(Field field, BuildDraft draft)
    {
        // An argument without a value has that of the user's variable. If there is none, the Dockerfile decides.
        foreach (var (key, value, item) in KeyValues.Read(field))
            if ((value ?? item.TakeVariable(key)) is { } text)
                draft.Build.Arguments[key] = text;
    }

    private static void ReadLabels(Field field, BuildDraft draft)
    {
        foreach (var (key, value, _) in KeyValues.Read(field))
            draft.Build.Labels[key] = value ?? "";
    }

    private static void ReadContexts(Field field, BuildDraft draft)
    {
        foreach (var (key, value, item) in KeyValues.Read(field))
        {
            if (string.IsNullOrEmpty(value))
                item.Refuse($"{key} has no value; expected a directory, a URL, docker-image://IMAGE or service:NAME");
            draft.Build.Contexts[key] = value is null || BuildPlaces.IsRemote(value) ? value ?? ""
                : Path.GetFullPath(item.PathOf(value));
            if (value?.StartsWith("service:", StringComparison.Ordinal) == true)
                draft.Stack.Afterwards(() => CheckService(item, value["service:".Length..], draft));
        }
    }

    private static void CheckService(Field item, string name, BuildDraft draft)
    {
        if (draft.Stack.Builds.All(b => b.Service != name) || name == draft.Build.Service)
            item.Refuse($"got service:{name}, but there is no other service {name} with build");
    }

    private static void ReadHosts(Field field, BuildDraft draft)
    {
        var hosts = new ServiceDraft(draft.Stack, draft.Build.Service);
        AddressReader.ReadHosts(field, hosts);
        draft.Build.ExtraHosts = [.. hosts.Container.ExtraHosts.Select(
            h => h.IndexOf(':', StringComparison.Ordinal) is > 0 and var at ? $"{h[..at]}={h[(at + 1)..]}" : h)];
    }

    private static List<string> Ssh(Field field) =>
        [.. field.IsMapping ? KeyValues.Read(field)
            .Select(p => string.IsNullOrEmpty(p.Value) ? p.Key : $"{p.Key}={p.Value}")
            : Words(field, "default or ID=SOCKET")];

    private static void ReadSecrets(Field field, BuildDraft draft)
    {
        foreach (var item in field.Items("a list of secrets"))
        {
            var source = item.IsMapping ? item.Entries().FirstOrDefault(e => e.Key == "source") : item;
            var target = item.IsMapping ? item.Entries().FirstOrDefault(e => e.Key == "target") : default;
            foreach (var other in item.IsMapping ? item.Entries().Where(e => e.Key is not ("source" or "target")) : [])
                other.Warn("has no effect in build; write it in RUN --mount=type=secret");
            if (source.Report is null)
                item.Refuse("has no source; write source: and the name of a secret");
            else if (source.Text("the name of a secret") is { } name)
                draft.Stack.Afterwards(
                    () => AddSecret(item, name, target.Report is null ? name : target.Text("an id") ?? name, draft));
        }
    }

    private static void AddSecret(Field item, string name, string id, BuildDraft draft)
    {
        draft.Stack.BuildSecrets.Add(name);
        var secret = draft.Stack.Spec.Secrets.FirstOrDefault(s => s.Kind == SecretKind.Secret && s.Name == name);
        if (secret is null)
            item.Refuse($"there is no secret \"{name}\"; declare it under secrets: at the top level");
        else if (secret.ExternalName.Length > 0)
            item.Refuse($"the secret \"{name}\" is external, and only containers of the cluster can read it; give it a "
                + $"file or environment");
        else if (secret.Generate)
            item.Refuse($"the cluster generates the secret \"{name}\", and only its containers can read it; give the "
                + "build another secret");
        else
            draft.Build.Secrets[id] = secret.Content;
    }

    private static void ReadEntitlements(Field field, BuildDraft draft)
    {
        foreach (var item in field.Items("a list of entitlements"))
            if (item.Text("network.host or security.insecure") is { } name and not (
                "network.host" or "security.insecure"))
                item.Refuse($"got \"{name}\"; expected network.host or security.insecure");
    }

    private static void Attestation(Field field, BuildDraft draft) =>
        field.WarnIf(field.Written("true or false") is not (null or "false"),
            "has no effect: built images have no attestations");
}
