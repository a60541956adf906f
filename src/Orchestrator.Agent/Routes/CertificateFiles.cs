using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Agent.Routes;

/// <summary>
/// Fetches certificates from the servers and keeps them in files on a tmpfs, so that private keys are never written to
/// a disk. A restarted agent can read them even if no server answers.
/// </summary>
internal sealed class CertificateFiles(string directory, Dispatcher.DispatcherClient servers)
{
    /// <returns>The certificate with this version, or null if no route uses it any more.</returns>
    /// <exception cref="Grpc.Core.RpcException">No server answers.</exception>
    public async Task<byte[]?> GetAsync(string version, CancellationToken cancellation)
    {
        var path = Path.Combine(directory, version);
        if (File.Exists(path))
            return await File.ReadAllBytesAsync(path, cancellation);
        var answer = await servers.GetCertificatesAsync(new GetCertificatesRequest { Versions = { version } }, cancellationToken: cancellation);
        if (answer.Secrets.FirstOrDefault()?.Content.ToByteArray() is not { } content)
            return null;
        MemoryDirectory.Ensure(directory);
        AtomicFile.WriteUnflushed(path, content, AtomicFile.OwnerOnly);
        return content;
    }

    public void RemoveOthers(IReadOnlySet<string> versions)
    {
        foreach (var file in Directory.Exists(directory) ? Directory.GetFiles(directory) : [])
            if (!versions.Contains(Path.GetFileName(file)))
                File.Delete(file);
    }
}
