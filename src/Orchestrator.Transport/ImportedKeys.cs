using System.Runtime.InteropServices;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Units;

namespace Orchestrator.Transport;

/// <summary>Owns the keys that TLS needs in the store of Windows or macOS. Each is a file on the user's disk until its
/// certificate is disposed of.</summary>
public sealed class ImportedKeys(SystemRules system) : IDisposable
{
    private readonly Dictionary<string, X509Certificate2> _imported = [];
    private PosixSignalRegistration[]? _handlers;

    public static ImportedKeys OfProcess { get; } = new ImportedKeys(SystemRules.Current);

    /// <summary>The signals that may end the process. On Windows, SIGHUP means that its window is closed.</summary>
    public IReadOnlyList<PosixSignal> Signals { get; init; } =
        [PosixSignal.SIGINT, PosixSignal.SIGQUIT, PosixSignal.SIGTERM, PosixSignal.SIGHUP];

    public X509Certificate2 ForTls(X509Certificate2 certificate)
    {
        if (!system.ImportsKeys)
            return certificate;
        lock (_imported)
        {
            _handlers ??= WatchEnd();
            return _imported.GetValueOrDefault(certificate.Thumbprint) ?? (_imported[certificate.Thumbprint] =
                X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null));
        }
    }

    public void Dispose()
    {
        Remove();
        Array.ForEach(_handlers ?? [], handler => handler.Dispose());
    }

    // A command may go on after a signal. Its open connections need no key, and a new one imports the key again.
    private PosixSignalRegistration[] WatchEnd()
    {
        AppDomain.CurrentDomain.UnhandledException += (_, _) => Remove();
        return [.. Signals.Select(signal => PosixSignalRegistration.Create(signal, _ => Remove()))];
    }

    private void Remove()
    {
        lock (_imported)
        {
            foreach (var certificate in _imported.Values)
                certificate.Dispose();
            _imported.Clear();
        }
    }
}
