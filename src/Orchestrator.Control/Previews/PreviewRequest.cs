using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Routes;
using Orchestrator.Model.State;
using Orchestrator.Model.Validation;

namespace Orchestrator.Control.Previews;

/// <summary>Rewrites and checks the spec that any client sends for a preview.</summary>
internal sealed class PreviewRequest(ClusterState state, string stack, Caller caller, PreviewOptions? options)
{
    private readonly List<string> _warnings = [];
    private PreviewData _data = new PreviewData();
    private IReadOnlyList<string> _shared = [], _rewrites = [];

    public IReadOnlyList<string> Warnings => _warnings;

    public bool IsTrusted => PreviewPermits.IsTrusted(state, stack, caller.Login, caller.Distrusts);

    /// <summary>Returns null if the stack is no preview.</summary>
    public static PreviewRequest? Of(ClusterState state, string stack, Caller caller, PreviewOptions? options)
    {
        if (PreviewNames.IsPreview(stack))
            return new PreviewRequest(state, stack, caller, options);
        return options is null ? null
            : throw Refusals.Invalid($"stack {stack} is no preview; the stack of one is called {stack}.NAME");
    }

    /// <param name="built">The digests of the images that the client has built.</param>
    public StackSpec Rewrite(StackSpec sent, IReadOnlyCollection<string> built, bool isPart, ProjectOffer? offer)
    {
        if (isPart)
            throw Refusals.Invalid($"stack {stack} is a preview, which changes only as a whole; apply its file with "
                + "`orc apply --preview`");
        if (sent.Services.Count > SpecRules.ServicesMax || sent.Services.Any(service => service.Container is null))
            throw Refusals.Invalid($"preview {stack}: expected up to {SpecRules.ServicesMax} services with images");
        var parent = state.Stacks.GetValueOrDefault(PreviewNames.RootOf(stack))?.Spec;
        if (caller.Login?.Run?.Pull?.IsFork == true)
            sent = ForkSettings.FindError(sent, parent) is { } foreign ? throw Refusals.Invalid(foreign)
                : ForkSettings.Replace(sent, parent);
        var present = state.Stacks.GetValueOrDefault(stack);
        var preview = PreviewSpec.Of(sent, present?.Spec, parent, offer, present?.PreviewData);
        _rewrites = preview.Rewrites;
        foreach (var service in preview.Spec.Services)
            LimitDigest(service, built);
        if (!IsTrusted && UntrustedPreviews.Isolate(state, preview.Spec) is { } obstacle)
            throw Refusals.Precondition(obstacle);
        CheckHosts(preview.Spec);
        CheckConfigs(preview.Spec);
        var grant = DataGrant.Decide(state, preview.Spec, options?.NoData == true, !IsTrusted);
        _data = grant.Error is { } error ? throw Refusals.Precondition(error) : grant.Shape(preview.Spec);
        _data.PortsClosed = !Openings.OpensPorts(state.Accounts, stack);
        CloseWayOut(preview.Spec, parent);
        foreach (var (written, own) in preview.Hosts)
            _data.ParentHosts[own] = written;
        _warnings.AddRange([.. preview.Notes, .. grant.Warnings, .. DataPorts.Warnings(preview.Spec, _data)]);
        return preview.Spec;
    }

    public void FillSecrets(StackSpec spec, Func<SecretSpec, bool> isKept, Func<DataKey> key)
    {
        var secrets = new PreviewSecrets(state, stack, IsTrusted, key) { Copies = [.. _data.Volumes] };
        _warnings.AddRange(secrets.Fill(spec, isKept));
        _shared = secrets.Shared;
        _data.DataSecrets.Add(secrets.OfData);
    }

    /// <summary>Returns what the preview gets from its parent. The secrets must have their versions.</summary>
    public PreviewData DataOf(StackSpec spec) => new PreviewData(_data)
    {
        SharedSecrets =
        {
            spec.Secrets.Where(secret => secret.Kind == SecretKind.Secret && _shared.Contains(secret.Name))
                .ToDictionary(secret => secret.Version, secret => secret.Name),
        },
    };

    /// <summary>Describes the preview for a plan. The ports must have their numbers.</summary>
    public PreviewStatus Describe(StackSpec spec) => new PreviewStatus
    {
        Stack = stack, Parent = PreviewNames.RootOf(stack), HasData = _data.Volumes.Count > 0,
        Addresses = { PreviewAddresses.Of(spec, _data) }, Rewrites = { _rewrites },
    };

    private void CloseWayOut(StackSpec spec, StackSpec? parent)
    {
        var hasData = _data.Volumes.Count > 0;
        if (IsTrusted)
            _warnings.AddRange(WayOut.Notes(state.Accounts, spec, parent, hasData));
        // Servers of the last release close a preview without data only for this key.
        if (state.FormatLevel < FormatLevel.Eighth && !WayOut.IsOpen(state.Accounts, spec, parent, hasData))
            (spec.Preview ??= new PreviewSettings()).Outside = false;
    }

    // The permits would not refuse this, because the cluster's owner needs none.
    private void CheckConfigs(StackSpec spec)
    {
        if (!IsTrusted && spec.Secrets.FirstOrDefault(each => each is { Kind: SecretKind.Config, ExternalName: not "" })
            is { } config)
            throw Refusals.Denied($"config {config.Name}: an untrusted preview gets no external config");
    }

    // A route of production would get the preview's requests before its routes open, and after its end.
    private void CheckHosts(StackSpec spec)
    {
        var ofParent = state.Services.Values.Where(service => service.Stack == PreviewNames.RootOf(stack))
            .SelectMany(service => service.Spec.Http).Select(route => route.Host).ToHashSet();
        var covered = spec.Services.SelectMany(service => service.Http).Select(route => route.Host)
            .FirstOrDefault(host => ofParent.Contains("*") || ofParent.Contains(HttpRoutes.WildcardOf(host)));
        if (covered is null)
            return;
        var problem = $"a wildcard route of the parent answers for {covered} while the preview is closed or removed";
        if (spec.Preview?.Domain is null or "")
            throw Refusals.Invalid($"preview {stack}: {problem}; choose another `domain` in x-orc-preview");
        _warnings.Add(problem);
    }

    // Nodes give an image the name that it has in the spec, so the preview's code could replace that of the parent.
    private void LimitDigest(ServiceSpec service, IReadOnlyCollection<string> built)
    {
        if (!built.Contains(service.Container.ImageDigest))
            service.Container.ImageDigest = "";
        else if (PreviewNames.StackOfImage(service.Container.Image) != stack)
            throw Refusals.Invalid($"service {service.Name}: a built image of a preview must be called "
                + $"{PreviewNames.ImageOf(stack, service.Name)}; `orc apply --preview` gives it this name");
    }
}
