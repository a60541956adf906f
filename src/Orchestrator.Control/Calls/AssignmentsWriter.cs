using System.Buffers;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Control.Calls;

/// <summary>Writes a <see cref="ServerMessage"/> with assignments. All agents get the same networks, peers and
/// endpoints, so each of these objects is encoded only once. Protobuf allows their fields to follow all others.
/// </summary>
internal static class AssignmentsWriter
{
    private static readonly Func<Assignments, List<byte[]>>[] SharedFields =
    [
        Shared(all => all.Networks), Shared(all => all.PutNetworks), Shared(all => all.Peers),
        Shared(all => all.PutPeers), Shared(all => all.PutEndpoints), Shared(all => all.ChangeBackends),
    ];

    /// <param name="assignments">Loses its shared parts, so it can be written only once.</param>
    public static void Write(Assignments assignments, SerializationContext context)
    {
        var shared = SharedFields.SelectMany(take => take(assignments)).ToList();
        var size = assignments.CalculateSize() + shared.Sum(bytes => bytes.Length);
        var header = HeaderOf(size);
        context.SetPayloadLength(header.Length + size);
        var output = context.GetBufferWriter();
        output.Write(header);
        assignments.WriteTo(output);
        foreach (var bytes in shared)
            output.Write(bytes);
        context.Complete();
    }

    private static byte[] HeaderOf(int size)
    {
        const int number = ServerMessage.AssignmentsFieldNumber;
        var header = new byte[CodedOutputStream.ComputeTagSize(number) + CodedOutputStream.ComputeLengthSize(size)];
        using var output = new CodedOutputStream(header);
        output.WriteTag(number, WireFormat.WireType.LengthDelimited);
        output.WriteLength(size);
        return header;
    }

    private static Func<Assignments, List<byte[]>> Shared<T>(Func<Assignments, RepeatedField<T>> fieldOf)
        where T : class
    {
        var encoded = new ConditionalWeakTable<T, byte[]>();
        return assignments =>
        {
            var taken = new List<byte[]>();
            foreach (var part in fieldOf(assignments))
                taken.Add(encoded.GetOrAdd(part, Encode, fieldOf));
            fieldOf(assignments).Clear();
            return taken;
        };
    }

    private static byte[] Encode<T>(T part, Func<Assignments, RepeatedField<T>> fieldOf)
    {
        var alone = new Assignments();
        fieldOf(alone).Add(part);
        return alone.ToByteArray();
    }
}
