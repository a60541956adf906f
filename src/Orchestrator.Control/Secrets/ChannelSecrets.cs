using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Secrets;

/// <summary>The secrets that have the addresses and passwords of alert channels.</summary>
internal static class ChannelSecrets
{
    public static string NameOf(string channel) => $"cluster-alert-{channel}";

    /// <summary>A channel without its secret would look healthy until the next alert is lost.</summary>
    public static void RefuseRemoval(ClusterState state, RemoveSecretRequest request)
    {
        if (request.Kind == SecretKind.Secret
            && state.Alerts.Channels.FirstOrDefault(channel => NameOf(channel.Name) == request.Name) is { } user)
            throw Refusals.Precondition(
                $"secret {request.Name}: the alert channel {user.Name} uses it; `orc alert channel rm {user.Name}` "
                + "removes both");
    }
}
