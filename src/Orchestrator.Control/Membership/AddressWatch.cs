using System.Net;
using Microsoft.Extensions.Logging;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>Warns if the machine loses the address at which other machines expect this server, as by DHCP.</summary>
internal static class AddressWatch
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(30);

    public static async Task RunAsync(ServerSettings settings, ILogger logger, CancellationToken cancellation)
    {
        for (var wasHere = true; ; await Task.Delay(s_period, cancellation))
        {
            var isHere = !IPAddress.TryParse(settings.Advertise, out _) || LocalServers.IsHere(settings.ApiAddress);
            if (wasHere && !isHere)
                logger.LogWarning(
                    "other machines look for this server at {Address}, which no interface of this machine has. Unless "
                    + "a router forwards that address, restart the server with --advertise and its present address",
                    settings.Advertise);
            wasHere = isHere;
        }
    }
}
