using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Transport;

public sealed class LanesTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_session_shares_its_connection_with_nothing(bool hasOtherServer)
    {
        Assert.Equal(Lane.Session, Of("Dispatcher/Session", MethodType.DuplexStreaming, null, hasOtherServer));
        Assert.Equal(Lane.Patient, Of("Dispatcher/Attach", MethodType.DuplexStreaming, null, hasOtherServer));
    }

    [Fact]
    public void Only_a_call_that_can_go_on_at_another_server_gives_a_silent_one_up_early()
    {
        var large = new CreateSecretRequest { Content = ByteString.CopyFrom(new byte[100_000]) };

        Assert.Equal(Lane.Quick, Of("Api/CreateSecret", MethodType.Unary, new CreateSecretRequest()));
        Assert.Equal(Lane.Quick, Of("Api/Logs", MethodType.ServerStreaming, new LogsRequest { Follow = true }));
        Assert.Equal(Lane.Patient, Of("Api/CreateSecret", MethodType.Unary, new CreateSecretRequest(), false));
        Assert.Equal(Lane.Patient, Of("Api/CreateSecret", MethodType.Unary, large));
        Assert.Equal(Lane.Patient, Of("Api/Logs", MethodType.ServerStreaming, new LogsRequest()));
        Assert.Equal(Lane.Patient, Of("Api/MoveVolume", MethodType.ServerStreaming, new MoveVolumeRequest()));
        Assert.Equal(Lane.Patient, Of("Api/Exec", MethodType.DuplexStreaming, null));
    }

    private static Lane Of(string name, MethodType type, object? request, bool hasOtherServer = true)
    {
        var (parts, text) = (name.Split('/'), Marshallers.StringMarshaller);
        var method = new Method<string, string>(type, $"orchestrator.v1.{parts[0]}", parts[1], text, text);
        return Lanes.Of(method, request, hasOtherServer);
    }
}
