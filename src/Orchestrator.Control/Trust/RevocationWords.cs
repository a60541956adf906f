using System.Globalization;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Trust;
using Orchestrator.Transport;

namespace Orchestrator.Control.Trust;

/// <summary>Explains to the holder of a revoked certificate how to get a new one.</summary>
internal static class RevocationWords
{
    public static string Of(Caller caller, Revocation revocation)
    {
        var date = DateTimeOffset.FromUnixTimeMilliseconds(revocation.RevokedMs)
            .ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
        return (caller.Role ?? Role.Agent) switch
        {
            Role.Admin when caller.Id == AccessRules.ServersAdministrator =>
                $"the certificate of this context was revoked on {date}; copy the new context file from a server, "
                + $"where it is usually {AdminContext.DefaultPath}",
            Role.Admin => $"the certificate of administrator {caller.Id} was revoked on {date}; another administrator "
                + "can make a new context file with `orc cluster context create`",
            Role.Agent when !revocation.Barred => $"node {caller.Id} is not in the cluster: it was removed on {date}",
            Role.Agent => $"the certificate of node {caller.Id} was revoked on {date}; to let this machine join as a "
                + "new node, run `orcd leave --force` on it, and start the agent with a join token",
            _ => $"the certificate of server {caller.Id} was revoked on {date}; to let this machine join as a new "
                + "server, move its directory server/ away, and start orcd server with --join",
        };
    }
}
