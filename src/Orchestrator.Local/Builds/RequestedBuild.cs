using System.Net;
using Google.Protobuf.Collections;
using Orchestrator.Engine.Building;
using Orchestrator.Engine.Building.Running;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Local.Builds;

/// <summary>Translates the options of a build for the engine.</summary>
/// <param name="options">The options.</param>
/// <param name="registries">The settings with which this machine pulls.</param>
internal sealed class RequestedBuild(BuildOptions options, RegistryOptions registries)
{
    private const int DockerfileCharsMax = 4 << 20;

    /// <summary>The reason why a step was not allowed, or null.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Tells whether only a listed network opens an address.</summary>
    public Func<IPAddress, bool> IsInner { get; init; } = _ => true;

    /// <exception cref="LocalRefusal">A value is invalid.</exception>
    public BuildRequest ToRequest()
    {
        if (options.Dockerfile.Length > DockerfileCharsMax)
            throw LocalRefusal.Invalid($"{options.DockerfileName} has more than {DockerfileCharsMax} characters");
        return new BuildRequest
        {
            Dockerfile = options.Dockerfile,
            Name = options.DockerfileName.Length > 0 ? options.DockerfileName : "Dockerfile",
            Names = [.. options.Tags.Select(Name)],
            Target = options.Target,
            Arguments = new Dictionary<string, string>(options.BuildArgs),
            Labels = new Dictionary<string, string>(options.Labels),
            Platform = PlatformOf(options.Platforms),
            IgnoresCache = options.NoCache,
            RenewedStages = options.NoCacheStages,
            Pulls = options.Pull,
            Secrets = options.Secrets.ToDictionary(s => s.Key, s => s.Value.Memory),
            SshIds = options.SshIds,
            Network = options.Network,
            Egress = options.Egress?.Allowed,
            Downloads = Downloads,
            Hosts = options.ExtraHosts,
            Isolation = options.Isolation.ForEngine(),
            Limits = Limits(),
            SourceDateEpoch = options.HasSourceDateEpoch ? Epoch(options.SourceDateEpoch) : null,
            ContextImages = new Dictionary<string, string>(options.Contexts),
            FileContexts = options.FileContexts,
            LocalContexts = options.LocalContexts,
            CacheImages = [.. options.CacheFrom.Select(Source)],
            WritesCache = options.InlineCache,
            FindRegistryAsync = (image, _) => Task.FromResult(FindRegistry(image)),
            Scope = options.Scope is null ? null : new(CacheOwner, FindRefusal),
            Branch = Preview is { } preview ? new CacheBranch(preview) : null,
        };
    }

    private BuildDownloads? Downloads => options.Egress is { } list ? new BuildDownloads(list, IsInner) : null;

    private string CacheOwner => options.Scope.Parent.Length > 0 ? options.Scope.Parent : options.Scope.Stack;

    private string? Preview => options.Tags.Select(PreviewNames.StackOfImage).Prepend(options.Scope?.Stack)
        .FirstOrDefault(stack => stack is not null && PreviewNames.IsPreview(stack));

    private string? FindRefusal(string step, string kind, string value) =>
        (kind == "image" ? options.Scope.NeedToUse(step, value) : new Need(step, kind, value)) is { } need
        && !Permits.Allow(options.Scope.Permits, need) ? Refusal = need.Explain(options.Scope.Stack) : null;

    private BuildLimits Limits() => new()
    {
        MemoryBytes = Math.Max(0, options.MemoryBytes),
        NanoCpus = (long)(Math.Max(0, options.Cpus) * 1e9),
        ShmBytes = Math.Max(0, options.ShmBytes),
        Time = options.HasStepTimeoutMs ? TimeOf(options.StepTimeoutMs) : new BuildLimits().Time,
    };

    private RegistryClient? FindRegistry(ImageReference image) =>
        options.Logins.TryGetValue(image.Registry, out var login) || options.Egress is not null
            ? new RegistryClient(registries.With(image, login) with { Destinations = Downloads }) : null;

    private static TimeSpan TimeOf(long milliseconds) => milliseconds is >= 0 and < uint.MaxValue
        ? TimeSpan.FromMilliseconds(milliseconds)
        : throw LocalRefusal.Invalid($"the time limit of a step is {milliseconds} ms; expected 0 to {uint.MaxValue}");

    private static ImageReference Source(string text) => ImageReference.TryParse(text, out var reference, out var error)
        ? reference : throw LocalRefusal.Invalid(error);

    private static ImageReference Name(string text)
    {
        if (!ImageReference.TryParse(text, out var reference, out var error))
            throw LocalRefusal.Invalid(error);
        return reference.Digest is null ? reference
            : throw LocalRefusal.Invalid($"tag \"{text}\": a new image cannot be named by a digest; use a tag");
    }

    private static Platform PlatformOf(RepeatedField<string> platforms)
    {
        if (platforms.Count > 1)
            throw LocalRefusal.Invalid(
                $"platforms {string.Join(", ", platforms)}: one build makes an image for one platform; "
                    + "`orc build --platform` builds each on a node of its own, and joins the images");
        try
        {
            return platforms.Count == 0 ? Platform.Current : Platform.Parse(platforms[0]);
        }
        catch (FormatException e)
        {
            throw LocalRefusal.Invalid(e.Message);
        }
    }

    private static DateTimeOffset Epoch(long seconds) => seconds is >= 0 and < 253402300800
        ? DateTimeOffset.FromUnixTimeSeconds(seconds)
        : throw LocalRefusal.Invalid($"SOURCE_DATE_EPOCH is {seconds}; expected seconds since 1970");
}
