using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Trust;
using Orchestrator.Outside;

namespace Orchestrator.Agent.Sources;

/// <summary>Lists refs by one request of Git's protocol version 2. That is several times cheaper than a start of git,
/// which loads all trusted CAs each time. After any failure, git must try and name the reason.</summary>
internal static partial class HttpRefs
{
    private const int LengthDigits = 4;

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(10);

    /// <summary>Returns commits by the names of the refs that begin with the prefix, or null after a failure.</summary>
    /// <param name="login">The user and the token in base64; null for none.</param>
    public static async Task<Dictionary<string, string>?> TryListAsync(
        GitSettings settings, string prefix, string? login, SourceOptions options, CancellationToken stop)
    {
        using var limit = new TimeLimit(s_limit, stop);
        try
        {
            using var client = OutsideClient.Create(new OutsideOptions
            {
                Redirects = Redirects.Refuse, Proxy = options.Proxy, Trust = TrustOf(settings.RootPem),
            });
            client.MaxResponseContentBufferSize = options.Limits.RefsBytes;
            client.DefaultRequestHeaders.Add("Git-Protocol", "version=2");
            client.DefaultRequestHeaders.Authorization =
                login is null ? null : new AuthenticationHeaderValue("Basic", login);
            var address = settings.Url.TrimEnd('/');
            var refs = await AskAsync(client, address, prefix, limit.Token);
            return refs is not null || address.EndsWith(".git", StringComparison.Ordinal) ? refs
                : await AskAsync(client, address + ".git", prefix, limit.Token);
        }
        catch (Exception e) when (!stop.IsCancellationRequested && e is HttpRequestException or IOException
            or OperationCanceledException or CryptographicException or FormatException)
        {
            return null;
        }
    }

    /// <summary>Returns null unless the answer is complete, because a missing tag could pass for a deleted one.
    /// </summary>
    public static Dictionary<string, string>? Parse(ReadOnlySpan<byte> answer)
    {
        var refs = new Dictionary<string, string>(StringComparer.Ordinal);
        while (!answer.SequenceEqual("0000"u8))
        {
            if (answer.Length < LengthDigits
                || !int.TryParse(answer[..LengthDigits], NumberStyles.AllowHexSpecifier, null, out var length)
                || length <= LengthDigits || length > answer.Length
                || Line().Match(Encoding.UTF8.GetString(answer[LengthDigits..length])) is not { Success: true } line)
                return null;
            refs[line.Groups["name"].Value] = line.Groups["id"].Value;
            answer = answer[length..];
        }
        return refs;
    }

    private static async Task<Dictionary<string, string>?> AskAsync(
        HttpClient client, string address, string prefix, CancellationToken stop)
    {
        using var question = new ByteArrayContent(Encoding.UTF8.GetBytes(
            $"{Packet("command=ls-refs")}0001{Packet("peel")}{Packet($"ref-prefix {prefix}")}0000"));
        question.Headers.ContentType = new MediaTypeHeaderValue("application/x-git-upload-pack-request");
        using var answer = await client.PostAsync(new Uri($"{address}/git-upload-pack"), question, stop);
        return answer.StatusCode == HttpStatusCode.OK ? Parse(await answer.Content.ReadAsByteArrayAsync(stop)) : null;
    }

    private static string Packet(string text) =>
        $"{LengthDigits + Encoding.UTF8.GetByteCount(text) + 1:x4}{text}\n";

    private static X509ChainPolicy? TrustOf(string pem)
    {
        if (pem.Length == 0)
            return null;
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.AddRange(PemChain.ParseAll(pem));
        return policy;
    }

    // The group "id" keeps its last text, which for an annotated tag is the commit.
    [GeneratedRegex(@"^(?<id>[0-9a-f]{40}) (?<name>\S+)(?: peeled:(?<id>[0-9a-f]{40}))?\n?\z")]
    private static partial Regex Line();
}
