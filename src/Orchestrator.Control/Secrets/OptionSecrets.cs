using System.Text;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Trust;
using Orchestrator.Passwords;

namespace Orchestrator.Control.Secrets;

/// <summary>Checks the secrets that options of routes name. Only servers can read external ones.</summary>
internal static class OptionSecrets
{
    /// <exception cref="Grpc.Core.RpcException">A node could not use one of the secrets.</exception>
    public static void Check(StackSpec spec, Func<string, byte[]> open)
    {
        foreach (var service in spec.Services)
            foreach (var route in service.Http)
                if (Problem(route.Options, open) is { } problem)
                    throw Refusals.Invalid($"service {service.Name}: x-orc-http {HttpRoutes.Name(route)}: {problem}");
    }

    private static string? Problem(RouteOptions? options, Func<string, byte[]> open) =>
        options?.BasicAuth?.Users is { } users
        && UserTable.ParseForRoute(users.Name, open(users.Version)).Problems is [var problem, ..]
            ? $"basic_auth: secret {problem}"
        : options?.BackendTls?.Ca is { } ca && PemChain.ParseAll(Encoding.UTF8.GetString(open(ca.Version))).Count == 0
            ? $"backend_tls: secret {ca.Name} holds no certificate in PEM"
        : null;
}
