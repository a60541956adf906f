using System.Diagnostics.CodeAnalysis;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Images;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Policies;
using Orchestrator.Control.Previews;
using Orchestrator.Control.ProjectFiles;
using Orchestrator.Control.Routes;
using Orchestrator.Control.Secrets;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Policies;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Validation;

namespace Orchestrator.Control.Stacks;

/// <summary>Checks the spec that a client has sent, and fills in its images, ports, secrets and files.</summary>
internal sealed class StackResolver(
    ReplicatedStore store, ImageResolver images, StackFiles files, Func<DataKey> key, Leader leader)
{
    public async Task<ResolvedStack> ResolveAsync(
        StackSpec? sent, ProjectOffer? offer, ImageHints hints, Caller caller, CancellationToken cancellation,
        bool isPart = false, PreviewOptions? options = null, WrittenKeys? written = null)
    {
        CheckSent(sent, isPart);
        await store.ReadBarrierAsync(cancellation);
        caller = caller with { Distrusts = options?.Untrusted == true };
        var preview = PreviewRequest.Of(store.State, sent.Name, caller, options);
        var stored = new StoredParts(store.State, sent.Name, hints.KeepsStored) { KeepsFiles = hints.IsText };
        // Without an offer, the mounts have their files during all checks.
        offer = hints.KeepsStored && offer is { Paths.Count: 0 } ? null : offer;
        offer = preview is null ? offer : PreviewMounts.Reduce(offer);
        var rewritten = preview?.Rewrite(sent, hints.Built, isPart, offer);
        var generated = new GeneratedSecrets(store.State, sent.Name, key);
        var spec = Accept(rewritten ?? sent, offer, hints, stored, caller, preview, generated);
        List<ChangeFinding> remarks = [];
        void Remark(FindingKind kind, IEnumerable<string> texts) =>
            remarks.AddRange(ChangeFinding.NotesOf(kind, texts));
        Remark(FindingKind.Preview, preview?.Warnings ?? []);
        Remark(FindingKind.Ports, FreePorts.Choose(spec, store.State));
        var trial = preview is null ? spec : PreviewMounts.WithoutOffered(spec, offer);
        Validate(new PutStack { Spec = trial, Unstarted = { hints.Scope?.Unstarted ?? [] } }, store.State);
        hints = KeepImages(spec, stored, hints);
        remarks.AddRange(await images.ResolveAsync(spec, store.State, cancellation, hints: hints));
        await store.ReadBarrierAsync(cancellation);
        var state = store.State;
        var renames = KeepVolumes(state, spec);
        StoredOrder.Keep(state, spec);
        var contents = StackSecrets.Seal(
            spec, state, key, caller.Rights.Has(Right.Secrets, Rights.Cluster), isPart, stored.Keeps);
        generated.Mark(contents);
        Remark(FindingKind.Values, generated.Notes);
        RefuseAny(stored.KeepVersions(spec, state));
        var secrets = new SecretContents(spec, contents, state, key);
        RefuseAny(secrets.FindTemplateErrors());
        // The defaults depend on the volumes of the images and on the chosen ports.
        RecommendedDefaults.Fill(spec, written ?? RecommendedDefaults.FindWritten(sent), state.FormatLevel);
        Remark(FindingKind.Routes, CheckRoutes(spec, state, contents));
        Remark(FindingKind.Ports, leader.Current?.Sessions.Machines.TakenPortsOf(spec, state) ?? []);
        var confinement = Confine(caller, state, spec, hints);
        var (shared, copies) = (confinement.FindSharedPaths(spec), TextOffer.FindCopies(offer));
        bool MayReadOnNodes(string path) =>
            preview is null && !copies.Contains(path) && (confinement.MayReadOnNodes(path) || shared.Contains(path));
        var project = await files.ResolveAsync(spec, offer, state, MayReadOnNodes, cancellation);
        stored.KeepFiles(spec, offer);
        Remark(FindingKind.Values, [.. stored.FindReplaced(spec), .. stored.FindUnstored(spec)]);
        RefuseAny(StoredParts.FindWritableCopies(spec, offer));
        if (hints.KeepsStored || offer is { Paths.Count: > 0 })
            confinement.MoveFiles(spec, MayReadOnNodes, path => !project.OnlySent.Contains(path));
        else
            PrivateFiles.KeepMoved(state, spec);
        hints.Scope?.Restore(spec);
        RefuseAny(preview is null ? [] : PreviewRules.Errors(spec));
        confinement.Check(spec);
        Remark(FindingKind.ProjectFiles, project.Warnings);
        return new(spec, state, [.. contents, .. project.Contents], project.Answer)
        {
            Preview = preview is null ? null : options, PreviewData = preview?.DataOf(spec),
            PlannedPreview = preview?.Describe(spec), HomePermits = confinement.Given, Holders = project.Holders,
            Renames = renames,
            Facts = new ChangeFacts
            {
                CipherTexts = new CipherFiles(state, spec.Name, caller, key).Find(sent, offer), Edits = project.Edits,
                EmptyContents = secrets.FindEmpty(), Remarks = remarks,
            },
        };
    }

    public static void CheckDefaults(StackSpec sent)
    {
        if (DefaultKeys.FindSetError(sent.Defaults) is { } error)
            throw Refusals.Invalid($"stack: {DefaultKeys.Key}: {error}");
    }

    public Confinement Confine(Caller caller, ClusterState state) => new(caller, state, images.Nodes());

    public static void Validate(StackSpec spec, ClusterState state, params Secret[] contents) =>
        Validate(new PutStack { Spec = spec, Secrets = { contents } }, state);

    public static void Validate(PutStack put, ClusterState state)
    {
        if (StackValidation.Validate(put, state) is not { Count: > 0 } errors)
            return;
        var message = string.Join("\n", errors);
        throw StackValidation.RefusalOf(put, state) is { Kind: RefusalKind.Forbidden } quota
            && quota.Message == message
            ? Refusals.Denied(message) : Refusals.Invalid(message);
    }

    private static void CheckSent([NotNull] StackSpec? sent, bool isPart)
    {
        if (sent is null)
            throw Refusals.Invalid("stack: spec is missing");
        // A part has the value of its stored stack.
        if (!isPart)
            CheckDefaults(sent);
    }

    private ImageHints KeepImages(StackSpec spec, StoredParts stored, ImageHints hints)
    {
        if (hints.Scope is not { } scope)
            return hints with { Kept = stored.FindImages(spec) };
        hints = hints with
        {
            Kept = scope.Kept.UnionBy(stored.FindImages(spec), each => each.Key).ToDictionary(),
            FromRegistry = [.. hints.FromRegistry.Except(scope.Kept.Keys)],
            Unbuilt = [.. hints.Unbuilt.Except(scope.Kept.Keys)],
        };
        return scope.KeepsDigests ? images.KeepDigests(spec, store.State, hints) : hints;
    }

    private Confinement Confine(Caller caller, ClusterState state, StackSpec spec, ImageHints hints) =>
        new Confinement(caller, state, images.Nodes()) { Given = hints.IsText ? HomePermits.Find(state, spec) : [] };

    /// <returns>The operations that must come before the apply.</returns>
    private static List<Operation> KeepVolumes(ClusterState state, StackSpec spec)
    {
        KeptVolumes.Resolve(state, spec);
        var renames = LateNames.Find(state, spec);
        if (renames.Count > 0)
            KeptVolumes.Resolve(
                state.Apply(new Change { Operations = { renames } }, state.Revision + 1, state.Term).State, spec);
        return renames;
    }

    private static void RefuseAny(IReadOnlyList<string> errors)
    {
        if (errors.Count > 0)
            throw Refusals.Invalid(string.Join('\n', errors));
    }

    private StackSpec Accept(
        StackSpec sent, ProjectOffer? offer, ImageHints hints, StoredParts stored, Caller caller,
        PreviewRequest? preview, GeneratedSecrets generated)
    {
        var confinement = Confine(caller, store.State, sent, hints);
        var spec = confinement.Copy(sent, StackSpec.Parser);
        for (var i = 0; i < spec.Services.Count; i++)
        {
            spec.Services[i] = DefaultKeys.Clear(spec.Services[i].WithoutDemands());
            spec.Services[i].HasLease = false;
        }
        RefuseAny(PortGuards.FitToRelease(spec, store.State));
        PrivateFiles.MoveBack(spec, offer);
        if (preview is null)
            CleaningJobs.Drop(spec);
        confinement.LimitDigests(spec, hints.Built);
        foreach (var service in spec.Services)
            SpecPlatforms.Clear(service);
        if (spec.Services.Count <= SpecRules.ServicesMax)
        {
            RefuseAny(stored.Prepare(spec, offer));
            if (preview is null)
                generated.Fill(spec, stored.Keeps);
            else
                preview.FillSecrets(spec, stored.Keeps, key);
            // These errors come first, because no permit would help.
            RefuseAny(preview is null ? [] : PreviewRules.Errors(PreviewMounts.WithoutOffered(spec, offer)));
            confinement.CheckEarly(spec, offer);
        }
        TimeZones.Resolve(spec);
        return spec;
    }

    private IEnumerable<string> CheckRoutes(StackSpec spec, ClusterState state, IReadOnlyList<Secret> contents)
    {
        OptionSecrets.Check(spec, Open);
        if (AcmeSettings.Of(state).ErrorFor(spec) is { } error)
            throw Refusals.Precondition(error);
        return RouteCertificates.Check(spec, Open, TimeProvider.System.GetUtcNow());

        byte[] Open(string version) =>
            key().Open(contents.FirstOrDefault(s => s.Version == version) ?? state.Secrets[version])
            ?? throw Refusals.Precondition(
                "a secret of this stack cannot be read, because it was encrypted with a key that this server does not "
                + "have");
    }
}
