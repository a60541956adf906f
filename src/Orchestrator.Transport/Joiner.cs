using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Model;

namespace Orchestrator.Transport;

/// <summary>The result of joining a cluster.</summary>
public sealed record Joined(Credentials Credentials, string ClusterId, IReadOnlyList<string> ServerAddresses);

/// <summary>A server refused the machine, or no server could be reached. The message is for the user.</summary>
public sealed class JoinException(string message, bool isFinal) : Exception(message)
{
    /// <summary>True if trying again cannot help, for example after a wrong token.</summary>
    public bool IsFinal => isFinal;
}

public static class Joiner
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    // A call includes the connection, and on a slow machine also the loading of much code.
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Gets a certificate for this machine from the first server that answers. The caller must save the certificate. A
    /// node whose certificate has expired passes its old credentials as <paramref name="former"/>, and keeps its id.
    /// </summary>
    /// <exception cref="JoinException">The servers refused the request, or none answered.</exception>
    public static async Task<Joined> JoinAsync(
        IReadOnlyList<string> addresses, JoinToken token, string hostname, CancellationToken cancellation,
        Credentials? former = null)
    {
        LoadSystemAuthorities();
        var failures = new List<string>();
        foreach (var address in addresses)
        {
            try
            {
                var authority = await AuthorityAsync(address, token, cancellation);
                return await JoinAsync(address, authority, token, hostname, former, cancellation);
            }
            catch (RpcException e) when (e.StatusCode is not (StatusCode.Unauthenticated or StatusCode.InvalidArgument or StatusCode.FailedPrecondition))
            {
                cancellation.ThrowIfCancellationRequested();
                failures.Add($"{address}: {ReasonOf(e.Status)}");
            }
            catch (RpcException e)
            {
                throw new JoinException($"{address} refused: {e.Status.Detail}", isFinal: true);
            }
        }
        throw new JoinException($"no server answers ({string.Join("; ", failures)})", isFinal: false);
    }

    /// <summary>Gets the CA certificate of a server's cluster. Nothing can be verified before, so this handshake
    /// accepts any certificate. The call sends no secret, and the caller must compare the CA with a digest.</summary>
    public static async Task<X509Certificate2?> FetchAuthorityAsync(string address, CancellationToken cancellation)
    {
        using var channel = Open(address, _ => true);
        var answer = await new Joining.JoiningClient(channel).GetAuthorityAsync(
            new(), deadline: DateTime.UtcNow + s_callTimeout, cancellationToken: cancellation);
        return TryRead(answer.CaCertificatePem);
    }

    private static async Task<X509Certificate2> AuthorityAsync(
        string address, JoinToken token, CancellationToken cancellation)
    {
        return await FetchAuthorityAsync(address, cancellation) is { } authority && token.Pins(authority)
            ? authority
            : throw new JoinException(
                $"the join token is for another cluster than that of the server {address}, or for its former CA; get "
                + "the token from that server with `orc cluster info --tokens`",
                isFinal: true);
    }

    private static async Task<Joined> JoinAsync(
        string address, X509Certificate2 authority, JoinToken token, string hostname, Credentials? former,
        CancellationToken cancellation)
    {
        bool IsServer(X509Certificate2 peer) => PeerVerification.Verify(peer, new([authority]))?.Role == Role.Server;
        using var channel = Open(address, IsServer, former);
        var pending = new PendingCredentials();
        var request = new JoinRequest
        {
            Token = token.ToString(),
            CertificateRequest = Google.Protobuf.ByteString.CopyFrom(pending.Request),
            Hostname = hostname,
        };
        var answer = await new Joining.JoiningClient(channel).JoinAsync(
            request, deadline: DateTime.UtcNow + s_callTimeout, cancellationToken: cancellation);
        var credentials = pending.Complete(answer.CertificatePem, answer.CaCertificatePem);
        return new Joined(credentials, answer.ClusterId, [.. answer.ServerAddresses]);
    }

    // .NET would load them within the first handshake, and a slow machine would use up its time limit with that.
    private static void LoadSystemAuthorities()
    {
        using var store = new X509Store(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
        foreach (var authority in store.Certificates)
            authority.Dispose();
    }

    private static string ReasonOf(Status status) => status.StatusCode == StatusCode.DeadlineExceeded
        ? "no answer in time" : status.DebugException?.InnerException?.Message ?? status.Detail;

    private static X509Certificate2? TryRead(string pem)
    {
        try
        {
            return X509Certificate2.CreateFromPem(pem);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    private static GrpcChannel Open(string address, Func<X509Certificate2, bool> accept, Credentials? mine = null) =>
        GrpcChannel.ForAddress("http://orchestrator", new GrpcChannelOptions
        {
            DisposeHttpClient = true,
            HttpHandler = new ProtocolHandler(new SocketsHttpHandler
            {
                UseProxy = false,
                ConnectCallback = async (_, cancellation) =>
                    await Tls.ConnectAsync(address, Tls.ClientOptions(mine, accept), s_timeout, cancellation),
            }),
        });
}
