using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Execution;
using Serilog.Sinks.Syslog;
using Tmds.Systemd;

namespace Orchestrator.Engine.Logs;

/// <summary>The connection to the receiver of a log driver. The sinks of the syslog library are not used, because they
/// drop lines without telling how many.</summary>
internal sealed class LogLink(LogReceiver receiver) : IDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(2);

    private readonly MessageFramer _framer =
        new MessageFramer(receiver.Address.Scheme == "tcp+tls" ? FramingType.OCTET_COUNTING : FramingType.LF);

    private Socket? _socket;
    private Stream? _stream;

    public bool IsStream => receiver.Address.Scheme is "tcp" or "tcp+tls" or "unix";

    public async Task SendAsync(List<ForwardedLine> lines, CancellationToken stop)
    {
        if (receiver.Address.Scheme == "journald")
        {
            foreach (var line in lines)
                while (!TryJournal(line))
                    await Task.Delay(BusyPause, stop);
            return;
        }
        // The kernel accepts one more write after the receiver has closed the connection, and its lines would be lost.
        if (_stream is not null && _socket!.Poll(0, SelectMode.SelectRead) && _socket.Available == 0)
            Close();
        if (_socket is null)
            await ConnectAsync(stop);
        using var framed = new MemoryStream();
        foreach (var message in lines.SelectMany(SyslogMessages.Of))
            if (_stream is null)
                await _socket!.SendAsync(Encoding.UTF8.GetBytes(message), stop);
            else
                await _framer.WriteFrame(message, framed);
        if (_stream is not null)
            await _stream.WriteAsync(framed.GetBuffer().AsMemory(0, (int)framed.Length), stop);
    }

    public void Close()
    {
        _stream?.Dispose();
        _socket?.Dispose();
        (_stream, _socket) = (null, null);
    }

    public void Dispose() => Close();

    // The fields are those of Docker's driver, so that the same queries work.
    private static bool TryJournal(ForwardedLine line)
    {
        var log = line.Log;
        using var message = Journal.GetMessage()
            .Append("MESSAGE", line.Entry.Text.Span[..Math.Min(line.Entry.Text.Length, 64 << 10)])
            .Append("CONTAINER_ID", log.Id[..Math.Min(12, log.Id.Length)]).Append("CONTAINER_ID_FULL", log.Id)
            .Append("CONTAINER_NAME", log.Driver.Name).Append("CONTAINER_TAG", log.Driver.Tag)
            .Append("SYSLOG_IDENTIFIER", log.Driver.Tag);
        var priority = line.Entry.Stderr ? LogFlags.Error : LogFlags.Information;
        return Journal.Log(priority | LogFlags.DropWhenBusy | LogFlags.DontAppendSyslogIdentifier, message) switch
        {
            LogResult.Success => true,
            LogResult.Busy => false,
            _ => throw new IOException("it does not run on this machine"),
        };
    }

    private async Task ConnectAsync(CancellationToken stop)
    {
        using var limit = new TimeLimit(ConnectTimeout, stop);
        var address = receiver.Address;
        if (address.Host.Length > 0)
            await ConnectAsync(new DnsEndPoint(address.IdnHost, address.Port), limit.Token);
        else
            await ConnectAsync(new UnixDomainSocketEndPoint(address.LocalPath), limit.Token);
        if (IsStream)
            _stream = new NetworkStream(_socket!);
        if (address.Scheme == "tcp+tls")
            await ((SslStream)(_stream = new SslStream(_stream!))).AuthenticateAsClientAsync(TlsOptions(), limit.Token);
    }

    private ValueTask ConnectAsync(EndPoint end, CancellationToken stop)
    {
        var type = IsStream ? SocketType.Stream : SocketType.Dgram;
        _socket = end is DnsEndPoint ? new Socket(type, ProtocolType.Unspecified)
            : new Socket(AddressFamily.Unix, type, ProtocolType.Unspecified);
        if (end is DnsEndPoint && IsStream)
            _socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        return _socket.ConnectAsync(end, stop);
    }

    private SslClientAuthenticationOptions TlsOptions()
    {
        var options = new SslClientAuthenticationOptions { TargetHost = receiver.Address.IdnHost };
        if (receiver.SkipsCheck)
            options.RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null;
        if (receiver.AuthorityPath.Length == 0)
            return options;
        options.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck,
        };
        options.CertificateChainPolicy.CustomTrustStore.ImportFromPemFile(receiver.AuthorityPath);
        return options;
    }
}
