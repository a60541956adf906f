using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Agent.Endpoints;

namespace Orchestrator.Agent.Egress;

/// <summary>Forwards one replica's questions for allowed names, and refuses the others.</summary>
/// <param name="replica">The replica.</param>
/// <param name="refusals">Counts the refused questions.</param>
/// <param name="open">Lets the replica reach the addresses of the answer for a name.</param>
internal sealed class NameFilter(LimitedReplica replica, RefusalCounts refusals, Func<DnsAnswer, string, Task> open)
{
    // One replica must leave room for the questions of the others.
    private const int WaitingMost = 128;

    private int _waiting;

    /// <inheritdoc cref="DnsForwarder"/>
    public async Task<byte[]> ForwardAsync(DnsQuery query, Func<byte[], Task<byte[]>> ask)
    {
        if (!replica.Access.Resolves(query.Name) || Rewrite(query) is not { } plain)
        {
            refusals.NoteQuestion(replica.ServiceId, query.Name);
            // After "no such name", all resolvers go on with their next search domain.
            return DnsMessage.Refusal(query, DnsCode.NameError);
        }
        try
        {
            if (Interlocked.Increment(ref _waiting) > WaitingMost)
                return DnsMessage.Refusal(query, DnsCode.ServerFailure);
            var answer = await ask(plain);
            await open(DnsAnswer.Read(answer, query.Name), query.Name);
            return ForClient(query, answer);
        }
        catch (IOException)
        {
            return DnsMessage.Refusal(query, DnsCode.ServerFailure);
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    // The container's own packet could carry other data, or hide another domain behind a dot inside a label.
    private static byte[]? Rewrite(DnsQuery query)
    {
        var id = (ushort)RandomNumberGenerator.GetInt32(ushort.MaxValue + 1);
        var plain = DnsMessage.Query(id, query.Name, query.Type);
        if (query.Class != DnsMessage.ClassInternet || !HasNameOf(query, plain))
            return null;
        if (!query.HasEdns)
            return plain;
        // The only additional record gives the size of the largest answer.
        plain[DnsMessage.HeaderLength - 1] = 1;
        var size = query.PayloadSize;
        return [.. plain, 0, 0, (byte)DnsMessage.TypeOpt, (byte)(size >> 8), (byte)size, 0, 0, 0, 0, 0, 0];
    }

    // Some clients mix upper and lower case, and accept only an answer that repeats their spelling.
    private static byte[] ForClient(DnsQuery query, byte[] answer)
    {
        if (!HasNameOf(query, answer))
            return DnsMessage.Refusal(query, DnsCode.ServerFailure);
        BinaryPrimitives.WriteUInt16BigEndian(answer, query.Id);
        query.Question.CopyTo(answer, DnsMessage.HeaderLength);
        return answer;
    }

    private static bool HasNameOf(DnsQuery query, byte[] message)
    {
        ReadOnlySpan<byte> name = query.Question.AsSpan(..^4);
        return message.Length >= DnsMessage.HeaderLength + query.Question.Length
            && Ascii.EqualsIgnoreCase(name, message.AsSpan(DnsMessage.HeaderLength, name.Length));
    }
}
