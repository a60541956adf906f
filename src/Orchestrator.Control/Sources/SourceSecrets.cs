using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Model;

namespace Orchestrator.Control.Sources;

/// <summary>Encrypts the credentials of a source with the cluster's data key.</summary>
internal static class SourceSecrets
{
    public static Secret Seal(string sourceId, GitSecrets secrets, DataKey key) =>
        key.Seal(SecretKind.Secret, "", $"source {sourceId}", secrets.ToByteArray(), template: false);

    /// <exception cref="Grpc.Core.RpcException">The key does not open them.</exception>
    public static GitSecrets Open(GitSource source, DataKey key) => GitSecrets.Parser.ParseFrom(
        key.Open(source.Secrets) ?? throw Refusals.Precondition(
            $"the keys of source {source.Name} were encrypted with a key that this server does not have"));
}
