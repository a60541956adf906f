using Orchestrator.Dockerfiles.Steps;

namespace Orchestrator.Engine.Building;

/// <summary>Finds the secrets and SSH agents for a step. Some callers name them only when they are asked.</summary>
internal static class MountedLogins
{
    public static async Task<Dictionary<string, ReadOnlyMemory<byte>>> FindSecretsAsync(
        RunStep step, BuildRequest request, CancellationToken cancellation)
    {
        var secrets = request.Secrets.ToDictionary();
        foreach (var id in IdsOf(step, RunMountKind.Secret).Except(request.Secrets.Keys))
            if (await request.FindSecretAsync(id, cancellation) is { } content)
                secrets[id] = content;
        return secrets;
    }

    public static async Task<List<string>> FindSshIdsAsync(
        RunStep step, BuildRequest request, CancellationToken cancellation)
    {
        var ids = request.SshIds.ToList();
        foreach (var id in IdsOf(step, RunMountKind.Ssh).Except(request.SshIds))
            if (await request.HasSshAgentAsync(id, cancellation))
                ids.Add(id);
        return ids;
    }

    private static IEnumerable<string> IdsOf(RunStep step, RunMountKind kind) =>
        step.Mounts.Where(mount => mount.Kind == kind).Select(mount => mount.Id);
}
