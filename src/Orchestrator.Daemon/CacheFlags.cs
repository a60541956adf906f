using System.CommandLine;
using Orchestrator.Oci.Registry;
using Orchestrator.Registry;

namespace Orchestrator.Daemon;

/// <summary>The options of <c>orcd registry</c> for a cache of another registry.</summary>
internal sealed class CacheFlags
{
    private const long LeastBytes = 100 << 20;

    private readonly Option<string?> _upstream = new("--cache-of")
    {
        Description = "serve the images of this registry, and keep copies of them; nobody can push then",
        HelpName = "URL",
    };
    private readonly Option<long?> _size = FlagValue.Bytes(
        "--cache-size", LeastBytes, "size at which the cache removes what nobody has used for longest (default 50G)");
    private readonly Option<string?> _login = new("--cache-login")
    {
        Description = "file with USER:PASSWORD for the registry of --cache-of", HelpName = "FILE",
    };

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { _upstream, _size, _login })
            command.Add(option);
        _upstream.Validators.Add(result =>
        {
            if (result.Tokens is [var token, ..] && RegistryAddress.Parse(token.Value) is null)
                result.AddError(
                    $"{_upstream.Name} {FlagValue.WithoutLogin(token.Value)}: expected http[s]://HOST[:PORT][/PATH], "
                    + "as in https://registry-1.docker.io");
        });
        command.Validators.Add(result =>
        {
            if (result.GetResult(_upstream) is null
                && (result.GetResult(_size) ?? result.GetResult(_login)) is { } other)
                result.AddError($"{other.Option.Name} needs {_upstream.Name}");
        });
    }

    /// <summary>Returns null if the registry is no cache.</summary>
    public CacheOptions? Read(ParseResult parsed)
    {
        if (parsed.GetValue(_upstream) is not { } upstream)
            return null;
        var options = new CacheOptions
        {
            Upstream = RegistryAddress.Parse(upstream)!, Login = parsed.GetValue(_login),
        };
        return parsed.GetValue(_size) is { } size ? options with { BytesMax = size } : options;
    }
}
