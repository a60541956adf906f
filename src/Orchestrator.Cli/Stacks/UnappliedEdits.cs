using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.ProjectFiles;
using Orchestrator.Compose.Loading;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Stacks;

/// <summary>Tells what the project of the current directory has for some services that the cluster lacks.</summary>
internal sealed record UnappliedEdits(ComposeResult Files, PlanStackResponse Plan)
{
    private static readonly TimeSpan PlanTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns null if this directory has no project with these services, or the user may not deploy.
    /// </summary>
    /// <param name="parse">Null if the command has no options for compose files.</param>
    public static async Task<UnappliedEdits?> FindAsync(
        Session session, ComposeOptions compose, ParseResult? parse, IEnumerable<Service> services,
        CancellationToken stop)
    {
        using var limit = new TimeLimit(PlanTimeout, stop);
        try
        {
            var stack = compose.FindProject(session, parse)?.Stack;
            var own = services.Where(service => service.Stack == stack).ToList();
            return own.Count == 0 ? null : await PlanAsync(
                session, compose.ReadQuietly(session, parse, own.ConvertAll(each => each.Name)), own, limit.Token);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            return null;
        }
        catch (Exception e) when (!stop.IsCancellationRequested
            && e is RpcException or RefusedException or IOException or OperationCanceledException)
        {
            session.Note("the services are taken as they were deployed, because `orc plan` fails in this directory");
            return null;
        }
    }

    /// <summary>Returns whether the same name of the service's image has been built or pulled anew.</summary>
    public bool HasNewerImage(Service service) => FindNext(service)?.Container is { ImageDigest.Length: > 0 } next
        && next.Image == service.Spec.Container.Image && next.ImageDigest != service.Spec.Container.ImageDigest;

    /// <summary>Returns whether a mounted file, a secret or a config of the service has another content.</summary>
    public bool HasEditedFiles(Service service)
    {
        if (FindNext(service)?.Container is not { } next)
            return false;
        var paths = next.Mounts.Select(mount => mount.Files?.Path).ToList();
        var deployed = VersionsIn(service.Spec.Container).ToLookup(each => each.Name, each => each.Version);
        return Plan.Actions.Any(action => action.Kind == "directory" && paths.Contains(action.Name))
            || VersionsIn(next).Any(each => deployed[each.Name].Any() && !deployed[each.Name].Contains(each.Version));
    }

    /// <summary>Returns whether anything but the contents of files would change.</summary>
    public bool HasOtherSettings(Service service) =>
        FindNext(service) is { } next && !SettingsOf(next).Equals(SettingsOf(service.Spec));

    private static async Task<UnappliedEdits?> PlanAsync(
        Session session, ComposeResult files, List<Service> services, CancellationToken stop)
    {
        var specs = files.Spec?.Services ?? throw new RefusedException("the files have errors");
        var request = new PlanStackRequest { Scope = new ApplyScope { KeepsDigests = true } };
        foreach (var (spec, service) in specs.Join(services, each => each.Name, each => each.Name, ValueTuple.Create))
        {
            // Neither a restart nor a run undoes a scale.
            spec.Replicas = service.Spec.Replicas;
            request.Scope.Services.Add(spec.Name);
        }
        if (request.Scope.Services.Count == 0)
            return null;
        (request.Spec, request.Files, request.Project) = (files.Spec, new OfferedProject(files).Offer, files.Facts);
        request.Unbuilt.Add(files.Builds.Select(build => build.Service));
        request.KeepsStored = files.KeepsStored;
        return new UnappliedEdits(files, await session.Api.PlanStackAsync(request, cancellationToken: stop));
    }

    private static IEnumerable<(string Name, string Version)> VersionsIn(ContainerSpec container) =>
        container.Mounts.Where(mount => mount.Files is not null).Select(mount => (mount.Target, mount.Files.Version))
            .Concat(container.Secrets.Select(secret => (secret.Target, secret.Version)));

    private static ServiceSpec SettingsOf(ServiceSpec service)
    {
        var spec = service.WithoutDemands().WithoutDefaults().Clone();
        spec.ImagePlatforms.Clear();
        foreach (var mount in spec.Container.Mounts)
            mount.Files?.Version = "";
        foreach (var secret in spec.Container.Secrets)
            secret.Version = "";
        return spec;
    }

    private ServiceSpec? FindNext(Service service) => service.Stack != Files.Spec!.Name ? null
        : Plan.Resolved?.Services.FirstOrDefault(each => each.Name == service.Name);
}
