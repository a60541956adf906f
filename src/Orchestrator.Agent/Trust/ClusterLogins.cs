using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Model;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Agent.Trust;

/// <summary>Finds the user name and password for an image registry. It asks the servers before each pull, so that no
/// password is stored on this machine.</summary>
internal sealed class ClusterLogins(Dispatcher.DispatcherClient servers, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    public async ValueTask<RegistryCredentials?> FindAsync(string registry, CancellationToken cancellation)
    {
        try
        {
            var deadline = time.GetUtcNow().UtcDateTime + s_patience;
            var request = new GetLoginRequest { Registry = registry };
            var login = await servers.GetLoginAsync(request, deadline: deadline, cancellationToken: cancellation);
            return login.Username.Length == 0 ? null : RegistryCredentials.Of(login.Username, login.Password);
        }
        catch (RpcException e) when (!cancellation.IsCancellationRequested)
        {
            // No server answers. Try the pull without a login, because most images are public.
            logger.LogWarning(
                "images of {Registry} are pulled without a login for now, because the servers, which store the login, "
                + "do not answer: {Reason}",
                registry, e.Status.Detail);
            return null;
        }
    }
}
