using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Agent.Endpoints;

/// <summary>Forwards DNS queries to the machine's own name servers, as resolv.conf lists them.</summary>
/// <param name="resolvConf">The path of the machine's resolv.conf.</param>
/// <param name="host">Opens sockets in the machine's network namespace.</param>
/// <param name="isOwn">Returns whether this agent itself answers DNS queries at an address. Such a server is skipped,
/// because the query would come back to the agent.</param>
internal sealed class Upstreams(string resolvConf, NetnsThread host, Func<IPAddress, bool> isOwn)
{
    // AskingMost limits the queries that wait for an answer. Otherwise a container could use up the agent's memory by
    // sending very many.
    private const int AskingMost = 512, Port = 53, ServersTried = 3, LongestMessage = 65535;

    // Three attempts must take less than five seconds, because resolvers give up after that time.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1.5);

    private int _asking;

    /// <summary>
    /// Forwards a query to the <paramref name="chosen"/> name servers, or to the machine's own if that is null. It uses
    /// UDP or TCP as the client did. After a truncated answer, the client asks again by TCP.
    /// </summary>
    /// <returns>The first useful answer, or else the first failure that a server reported. If no server answers, the
    /// result is a "server failure". If there is no name server at all, it is "no such name".</returns>
    public async Task<byte[]> AskAsync(DnsQuery query, byte[] packet, bool tcp, IReadOnlyList<IPAddress>? chosen, CancellationToken cancellationToken)
    {
        var servers = chosen is null ? Servers() : Usable(chosen);
        if (servers.Length == 0)
            return DnsMessage.Refusal(query, DnsCode.NameError);
        try
        {
            if (Interlocked.Increment(ref _asking) > AskingMost)
                return DnsMessage.Refusal(query, DnsCode.ServerFailure);
            return await AskInTurnAsync(servers, packet, tcp, cancellationToken) ?? DnsMessage.Refusal(query, DnsCode.ServerFailure);
        }
        finally
        {
            Interlocked.Decrement(ref _asking);
        }
    }

    /// <summary>Reads the name servers from the lines of a resolv.conf, in order.</summary>
    public static IEnumerable<IPAddress> Parse(IEnumerable<string> lines) => lines
        .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
        .Where(words => words.Length >= 2 && words[0] == "nameserver")
        .Select(words => IPAddress.TryParse(words[1], out var address) ? address : null)
        .OfType<IPAddress>();

    private IPAddress[] Servers()
    {
        try
        {
            return Usable(Parse(File.ReadLines(resolvConf)));
        }
        catch (IOException)
        {
            return [];
        }
    }

    private IPAddress[] Usable(IEnumerable<IPAddress> servers) => [.. servers.Where(a => !isOwn(a)).Take(ServersTried)];

    private async Task<byte[]?> AskInTurnAsync(IReadOnlyList<IPAddress> servers, byte[] packet, bool tcp, CancellationToken cancellationToken)
    {
        byte[]? failure = null;
        foreach (var server in servers)
        {
            using var patience = new TimeLimit(s_patience, cancellationToken);
            try
            {
                var answer = await (tcp ? AskTcpAsync(server, packet, patience.Token) : AskUdpAsync(server, packet, patience.Token));
                if (!IsFailure(answer))
                    return answer;
                failure ??= answer;
            }
            catch (Exception e) when (e is SocketException or IOException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
            {
                // This name server did not answer. Try the next one.
            }
        }
        return failure;
    }

    // Returns whether the server failed or refuses this client. Another server may then know the name.
    private static bool IsFailure(byte[] answer) =>
        answer.Length < DnsMessage.HeaderLength
        || (DnsCode)(answer[3] & 0xF) is DnsCode.ServerFailure or DnsCode.NotImplemented or DnsCode.Refused;

    private Task<Socket> OpenAsync(IPAddress server, SocketType type, ProtocolType protocol) =>
        host.RunAsync(() => new Socket(server.AddressFamily, type, protocol));

    private async Task<byte[]> AskUdpAsync(IPAddress server, byte[] query, CancellationToken cancellationToken)
    {
        using var socket = await OpenAsync(server, SocketType.Dgram, ProtocolType.Udp);
        await socket.ConnectAsync(server, Port, cancellationToken);
        var id = (ushort)RandomNumberGenerator.GetInt32(ushort.MaxValue + 1);
        await socket.SendAsync(WithId(query, id), cancellationToken);
        var buffer = new byte[LongestMessage];
        while (true)
        {
            var length = await socket.ReceiveAsync(buffer, cancellationToken);
            if (Answers(buffer.AsSpan(0, length), query, id))
                return WithId(buffer[..length], BinaryPrimitives.ReadUInt16BigEndian(query));
        }
    }

    private async Task<byte[]> AskTcpAsync(IPAddress server, byte[] query, CancellationToken cancellationToken)
    {
        using var socket = await OpenAsync(server, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server, Port, cancellationToken);
        await using var stream = new NetworkStream(socket);
        await DnsStream.WriteAsync(stream, query, cancellationToken);
        return await DnsStream.ReadAsync(stream, cancellationToken) ?? throw new IOException($"{server} closed without an answer");
    }

    // Returns whether a packet answers the query. Anybody could send a forged answer, and only the id and the question
    // show that it belongs to the query.
    private static bool Answers(ReadOnlySpan<byte> answer, byte[] query, ushort id)
    {
        if (answer.Length < DnsMessage.HeaderLength || BinaryPrimitives.ReadUInt16BigEndian(answer) != id || (answer[2] & 0x80) == 0)
            return false;
        var question = DnsMessage.ParseQuery(query)!.Question;
        return answer[DnsMessage.HeaderLength..].StartsWith(question) || BinaryPrimitives.ReadUInt16BigEndian(answer[4..]) == 0;
    }

    private static byte[] WithId(byte[] message, ushort id)
    {
        var copy = message.ToArray();
        BinaryPrimitives.WriteUInt16BigEndian(copy, id);
        return copy;
    }
}
