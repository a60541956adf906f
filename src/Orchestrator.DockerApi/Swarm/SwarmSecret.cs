using System.Globalization;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>A secret or config of the cluster, or of one stack.</summary>
/// <param name="Stack">Empty if it belongs to the cluster.</param>
/// <param name="Key">Its name within the stack or the cluster.</param>
/// <param name="Version">Changes with the content.</param>
internal sealed record SwarmSecret(
    string Stack, string Key, ulong Version, long CreatedMs, IDictionary<string, string> Labels)
{
    private const int VersionDigits = 7;

    public string Name => NameOf(Stack, Key);

    public static string NameOf(string stack, string key) => stack.Length == 0 ? key : $"{stack}_{key}";

    public static SwarmSecret Of(Secret secret) =>
        new("", secret.Name, secret.Revision, secret.CreatedMs, secret.Labels);

    // The stack's revision would not do, because it changes with each other object of a deploy.
    public static SwarmSecret Of(Stack stack, SecretSpec secret) => new(
        stack.Name, secret.Name,
        ulong.Parse($"1{string.Concat(secret.Version.Take(VersionDigits))}", NumberStyles.HexNumber, null),
        stack.CreatedMs, SwarmNames.AddStackLabel(secret.Labels, stack.Name));
}
