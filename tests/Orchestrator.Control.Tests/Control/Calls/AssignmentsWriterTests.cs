using System.Buffers;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Calls;

public sealed class AssignmentsWriterTests
{
    [Theory]
    [InlineData(0), InlineData(1), InlineData(5000)]
    public void Each_agent_reads_what_was_assigned_although_parts_are_shared(int count)
    {
        var peers = Enumerable.Range(0, count).Select(number => new Peer { Number = number }).ToList();
        var (network, endpoint) = (new Network { Id = "net" }, new ServiceEndpoint { ServiceId = "shop/web" });
        Assignments[] messages =
        [
            new Assignments { Peers = { peers } },
            new Assignments { Whole = true, Peers = { peers }, Networks = { network }, PutEndpoints = { endpoint } },
            new Assignments
            {
                Put = { new Assignment { ReplicaId = "a" } }, PutPeers = { peers }, PutNetworks = { network },
                PutEndpoints = { endpoint }, ChangeBackends = { new BackendsChange { Remove = { "b" } } },
            },
        ];

        Assert.All(messages, assignments =>
        {
            var (expected, output) = (assignments.Clone(), new Output());
            AssignmentsWriter.Write(assignments, output);
            Assert.Equal(expected, output.Message?.Assignments);
        });
    }

    private sealed class Output : SerializationContext
    {
        private readonly ArrayBufferWriter<byte> _bytes = new ArrayBufferWriter<byte>();
        private int _announced;

        public ServerMessage? Message { get; private set; }

        public override IBufferWriter<byte> GetBufferWriter() => _bytes;

        public override void SetPayloadLength(int payloadLength) => _announced = payloadLength;

        public override void Complete()
        {
            Assert.Equal(_announced, _bytes.WrittenCount);
            Message = ServerMessage.Parser.ParseFrom(_bytes.WrittenSpan);
        }
    }
}
