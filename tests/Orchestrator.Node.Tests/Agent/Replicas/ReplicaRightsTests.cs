using Grpc.Core;
using Orchestrator.Agent.Docker;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Replicas;

public sealed class ReplicaRightsTests
{
    [Fact]
    public async Task A_socket_gets_only_the_permits_that_a_server_has_named_last()
    {
        var (servers, time) = (new Servers(), new ManualTime());
        var rights = new ReplicaRights(new Assignment { ReplicaId = "r", Stack = "shop" }, servers, time);
        async Task<bool> IsRootAfterAsync(DockerPermits? answer)
        {
            servers.Answer = answer;
            time.Advance(TimeSpan.FromSeconds(6));
            return (await rights.FindAsync()).IsRoot;
        }

        Assert.False(await IsRootAfterAsync(null));
        Assert.True(await IsRootAfterAsync(new DockerPermits { Root = true }));
        Assert.True(await IsRootAfterAsync(null));
        Assert.False(await IsRootAfterAsync(new DockerPermits()));
    }

    private sealed class Servers : Dispatcher.DispatcherClient
    {
        /// <summary>Null while no server answers.</summary>
        public DockerPermits? Answer { get; set; }

        public override AsyncUnaryCall<DockerPermits> GetDockerPermitsAsync(
            GetDockerPermitsRequest request, CallOptions options) => new AsyncUnaryCall<DockerPermits>(
                Task.FromResult(Answer ?? throw new RpcException(new Status(StatusCode.Unavailable, ""))),
                Task.FromResult(new Metadata()), () => Status.DefaultSuccess, () => [], () => { });
    }
}
