using Orchestrator.Model.Secrets;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Gives a sent spec the parts that no exported file contains: the contents of secrets, the files of the
/// project, and the digests of images. They come only from the same stack.</summary>
/// <param name="keepsAll">True if the file has <c>x-orc-keep</c> at its top level.</param>
public sealed class StoredParts(ClusterState state, string stack, bool keepsAll)
{
    public const string Key = "x-orc-keep";

    /// <summary>The version of a sent secret whose content is kept. One of the stack also has it as its external name.
    /// So a server of an earlier release refuses the secret, and does not empty it.</summary>
    public const string Mark = "(stored)";

    public const string Remedy = "give it with `file:`, `environment:` or, for a config, `content:`";

    private readonly HashSet<(SecretKind Kind, string Name)> _secrets = [];

    /// <summary>True if the mounts whose paths are not offered keep their files, also without that key.</summary>
    public bool KeepsFiles { get; init; }

    private StackSpec Present => field ??= PresentStacks.Of(state, stack);

    private ILookup<string, ServiceSpec> Services => field ??= Present.Services.ToLookup(service => service.Name);

    public static bool IsOwn(SecretSpec secret) => secret.ExternalName is "" or Mark;

    public bool Keeps(SecretSpec secret) => _secrets.Contains((secret.Kind, secret.Name));

    /// <summary>Fills in what the checks of a spec need.</summary>
    /// <returns>The errors.</returns>
    public IReadOnlyList<string> Prepare(StackSpec spec, ProjectOffer? offer)
    {
        if (spec.Services.Any(service => service.Container is null))
            return [];
        if (keepsAll)
            StoredOrder.Keep(Present, spec);
        KeepPrivatePaths(spec, offer);
        KeepFiles(spec, offer);
        return
        [
            .. spec.Secrets.Where(secret => secret.Version == Mark).Select(KeepContent).OfType<string>(),
            .. spec.Services.SelectMany(FindPlaceholders),
        ];
    }

    /// <summary>Returns a warning for each secret of the cluster whose replaced content the stack keeps.</summary>
    public IEnumerable<string> FindReplaced(StackSpec spec) =>
        from secret in spec.Secrets
        where Keeps(secret) && !IsOwn(secret) && state.Secrets.GetValueOrDefault(secret.Version) is { Newest: false }
        select $"{SecretRules.Name(secret.Kind)} {secret.Name}: the services keep its earlier content; delete {Key} "
            + "below it to give them the new one";

    /// <summary>Warns of the paths in an export that is applied as a new stack, which has no stored files.</summary>
    public IEnumerable<string> FindUnstored(StackSpec spec) =>
        from service in spec.Services.Where(_ => keepsAll && !state.Stacks.ContainsKey(stack))
        from mount in service.Container.Mounts.Where(each => each is { Type: MountType.Bind, Files: null })
        select $"service {service.Name}: the new stack has no stored files for {mount.Source}, so it mounts this "
            + "path of the node";

    /// <summary>Returns the stored specs whose digests stay, by the names of the services.</summary>
    public IReadOnlyDictionary<string, ServiceSpec> FindImages(StackSpec spec)
    {
        var kept = new Dictionary<string, ServiceSpec>(StringComparer.Ordinal);
        foreach (var service in spec.Services.Where(_ => keepsAll))
        {
            // A new step must run the image that its service runs.
            var owners = spec.Services.Where(owner => StartSteps.Of(owner).Contains(service.Name));
            if (owners.Prepend(service).SelectMany(each => Services[each.Name]).FirstOrDefault(known =>
                    (known.Container.Image, known.Platform) == (service.Container.Image, service.Platform)
                    && known.Container.ImageDigest.Length > 0) is { } stored)
                kept[service.Name] = stored;
        }
        return kept;
    }

    /// <summary>Lets each service keep its own versions of the kept secrets, because a rollback may have returned to
    /// earlier ones.</summary>
    /// <param name="now">The state after the images were looked up, which may have lost a content.</param>
    /// <returns>The errors.</returns>
    public IReadOnlyList<string> KeepVersions(StackSpec spec, ClusterState now)
    {
        foreach (var service in spec.Services.Where(_ => _secrets.Count > 0))
        {
            var own = Services[service.Name].SelectMany(PresentStacks.SecretsIn)
                .Where(used => _secrets.Contains((used.Kind, used.Name)))
                .ToLookup(used => (used.Kind, used.Name), used => used.Version);
            foreach (var mount in service.Container.Secrets)
                mount.Version = own[(mount.Kind, mount.Source)].FirstOrDefault(mount.Version);
            foreach (var route in service.Http)
                route.CertificateVersion =
                    own[(SecretKind.Secret, route.Certificate)].FirstOrDefault(route.CertificateVersion);
            foreach (var secret in service.Http.SelectMany(route => route.OptionSecrets()))
                secret.Version = own[secret.Key()].FirstOrDefault(secret.Version);
        }
        return
        [
            .. spec.Services.SelectMany(PresentStacks.SecretsIn)
                .Where(used => _secrets.Contains((used.Kind, used.Name)) && !now.Secrets.ContainsKey(used.Version))
                .Select(used => $"{SecretRules.Name(used.Kind)} {used.Name}: its content was not stored, because no "
                    + $"service used it; write `file:` in place of {Key}").Distinct(),
        ];
    }

    /// <summary>Gives the mounts whose paths are not offered the files that they have now.</summary>
    public void KeepFiles(StackSpec spec, ProjectOffer? offer)
    {
        if (!keepsAll && !KeepsFiles)
            return;
        var offered = (offer?.Paths ?? []).SelectMany(path => path.Sources).ToHashSet(StringComparer.Ordinal);
        // A new name is probably that of a service which the spec lacks. Others may have older files after a rollback.
        var ofStack = Present.Services.OrderBy(known => spec.Services.Any(service => service.Name == known.Name))
            .SelectMany(service => service.Container.Mounts).ToLookup(DataPaths.Of);
        foreach (var service in spec.Services)
            foreach (var mount in service.Container.Mounts)
                if (DataPaths.Of(mount) is { } path && !offered.Contains(path) && ofStack.Contains(path))
                    mount.Files = Services[service.Name].SelectMany(known => known.Container.Mounts)
                        .Where(known => DataPaths.Of(known) == path).OrderBy(known => known.Target != mount.Target)
                        .Concat(ofStack[path]).First().Files?.Clone();
    }

    /// <summary>Returns an error for each writable mount that would get a read-only copy. Such a copy is in memory, so
    /// all writes would be lost.</summary>
    public static IReadOnlyList<string> FindWritableCopies(StackSpec spec, ProjectOffer? offer) =>
    [
        .. from service in spec.Services
           from mount in service.Container.Mounts
           where mount is { ReadOnly: false, Files.Delivery: Delivery.ReadOnlyFile or Delivery.ReadOnlyDirectory }
           where offer?.Paths.Any(path => path.Path == mount.Files.Path) != true
           select $"service {service.Name}: volumes: {mount.Target} has a read-only copy of the project's files; "
               + "keep `:ro`, or remove it in the project and run `orc apply` there",
    ];

    // JSON and exports show a private path as it was written, and must lead back to the same files.
    private void KeepPrivatePaths(StackSpec spec, ProjectOffer? offer)
    {
        var keepsFiles = keepsAll || KeepsFiles;
        if (!keepsFiles && offer is not null)
            return;
        var offered = (offer?.Paths ?? []).SelectMany(path => path.Sources).ToHashSet(StringComparer.Ordinal);
        foreach (var service in spec.Services)
            foreach (var mount in service.Container.Mounts.Where(each => keepsFiles || each.ReadOnly))
                if (DataPaths.Of(mount) is { } path && !offered.Contains(path)
                    && FindMount(service, path) is { Files: not null } known && PrivatePaths.IsPrivate(known.Source))
                    (mount.Source, mount.Files) = (known.Source, known.Files.Clone());
    }

    private MountSpec? FindMount(ServiceSpec service, string written) => Services[service.Name]
        .Concat(Present.Services).SelectMany(known => known.Container.Mounts)
        .FirstOrDefault(known => DataPaths.Of(known) is { } path && PrivatePaths.AsWritten(path) == written);

    private string? KeepContent(SecretSpec secret)
    {
        (secret.Version, secret.ExternalName) = ("", IsOwn(secret) ? "" : secret.ExternalName);
        var stored = Present.Secrets.FirstOrDefault(known => known.Version.Length > 0
            && (known.Kind, known.Name, known.ExternalName) == (secret.Kind, secret.Name, secret.ExternalName));
        var name = $"{SecretRules.Name(secret.Kind)} {secret.Name}";
        if (stored is null)
            return IsOwn(secret) ? $"{name}: stack {stack} has no stored content of this name; {Remedy}" : null;
        if (stored.Template != secret.Template)
            return $"{name}: template_driver can change only with the content; write `file:` in place of {Key}";
        secret.Version = stored.Version;
        _secrets.Add((secret.Kind, secret.Name));
        return null;
    }

    // The loader replaces the placeholders of compose files, but one can also come from an env_file or a program.
    private IEnumerable<string> FindPlaceholders(ServiceSpec service) =>
        from name in HiddenFields.WithPlaceholder(service)
        where Services[service.Name].Any(known => HiddenFields.HasValue(known, name))
        select $"service {service.Name}: {name}: {PrivateText.Hidden} would replace the stored value; write a value";
}
