using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>Asks the cluster whether it can get images from their registries.</summary>
internal sealed class PullTrials(Session session, CancellationToken cancellation)
{
    private readonly Dictionary<string, string?> _obstacles = [];

    /// <summary>Returns the reason why it cannot, or null.</summary>
    public string? FindObstacle(string image) =>
        _obstacles.TryGetValue(image, out var known) ? known : _obstacles[image] = Plan(image);

    private string? Plan(string image)
    {
        var container = new ContainerSpec { Image = image };
        var service = new ServiceSpec { Name = "trial", NetworkMode = "none", Container = container };
        var request = new PlanStackRequest { Spec = new StackSpec { Name = "orc-migrate", Services = { service } } };
        try
        {
            session.Api.PlanStack(request, cancellationToken: cancellation);
            return null;
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.FailedPrecondition or StatusCode.DeadlineExceeded)
        {
            return e.Status.Detail.Replace($"service {service.Name}: ", "", StringComparison.Ordinal);
        }
    }
}
