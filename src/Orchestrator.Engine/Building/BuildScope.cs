using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Images;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building;

/// <summary>Confines the build of a user who is not root on this machine.</summary>
/// <param name="Name">Builds share results and cache mounts only within a scope. Otherwise a user could read or forge
/// those of others.</param>
/// <param name="FindRefusal">Gets the step, the kind of its need and the value. It returns null if the build may go on.
/// </param>
public sealed record BuildScope(string Name, Func<string, string, string, string?> FindRefusal)
{
    /// <exception cref="BuildException">The step is not allowed.</exception>
    internal BuildStep Confine(BuildStep step)
    {
        // The machine downloads from its own network, where it reaches more than a container does.
        if (step is CopyStep { IsAdd: true } add)
            foreach (var url in add.Sources.Where(source =>
                RemoteSource.IsRemote(source) && !RemoteSource.IsGit(source)))
                Check("ADD from a URL", "url", Uri.TryCreate(url, UriKind.Absolute, out var parsed) ? parsed.Host : "");
        if (step is not RunStep run)
            return step;
        if (run.IsPrivileged)
            Check("RUN --security=insecure", "privileged", "");
        if (run.Network == RunNetwork.Host)
            Check("RUN --network=host", "namespace", "network");
        return run with { Mounts = [.. run.Mounts.Select(Confine)] };
    }

    /// <summary>The store finds an image by its digest alone. So a digest counts only with a name of its
    /// image.</summary>
    internal void CheckImage(ImageReference image, ImageStore images)
    {
        Check($"the image {image.ShortName}", "image", image.ToString());
        if (image.Digest is { } digest && images.Find(digest) is { } found && !found.References.Any(IsOfSameRepository)
            && (found.References.Count > 0 || !images.IsPullable(found)))
            throw new BuildException($"{image}: this digest belongs to an image with another name; write that name");

        bool IsOfSameRepository(string name) =>
            ImageReference.TryParse(name, out var other, out _) && other.WithoutTag() == image.WithoutTag();
    }

    private RunMount Confine(RunMount mount) => mount.Kind != RunMountKind.Cache ? mount
        : mount with { Id = $"scope {Name}: {(mount.Id.Length > 0 ? mount.Id : mount.Target)}" };

    private void Check(string step, string kind, string value)
    {
        if (FindRefusal(step, kind, value) is { } refusal)
            throw new BuildException(refusal);
    }
}
