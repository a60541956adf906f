using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Http.Proxy;
using Orchestrator.Model;
using Orchestrator.Model.Trust;

namespace Orchestrator.Http.Options;

/// <summary>Implements <c>scheme</c> and <c>backend_tls</c>.</summary>
internal sealed class SchemeStep(RouteOptions options, string service, Func<string, Task<byte[]?>> secrets) : RouteStep
{
    private readonly string _name = options.BackendTls?.Name is { Length: > 0 } name ? name : service.Split('/')[^1];
    private X509Certificate2Collection? _roots;

    public override async ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits)
    {
        if (_roots is null && options.BackendTls?.Ca is { } ca)
        {
            if (await secrets(ca.Version) is not { } pem)
                return OwnAnswer.Because(503, "the authority of the replicas has not arrived yet", 1);
            _roots ??= PemChain.ParseAll(Encoding.UTF8.GetString(pem));
        }
        edits.Protocol = options.Scheme == BackendScheme.H2C ? new(IsHttp2: true) : new(false, _name, _roots);
        return null;
    }
}
