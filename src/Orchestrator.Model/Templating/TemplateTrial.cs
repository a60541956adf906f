using System.Text;

namespace Orchestrator.Model.Templating;

/// <summary>Fills in the templates of one stack as its nodes will, so that an apply stops before a replica fails. The
/// work for all services has one budget.</summary>
/// <param name="open">Returns the content of a version of a secret or config, or null.</param>
/// <param name="templates">The versions that are templates.</param>
public sealed class TemplateTrial(Func<string, byte[]?> open, IReadOnlySet<string> templates)
{
    private const int MaxBytes = 128 << 20;

    private readonly Dictionary<string, byte[]> _contents = new Dictionary<string, byte[]>(StringComparer.Ordinal);
    private long _spent;

    /// <summary>Returns the errors of a service. After the end of the budget, no further service has any.</summary>
    public IReadOnlyList<string> FindErrors(ServiceSpec service)
    {
        if (_spent > MaxBytes)
            return [];
        List<string> errors = [.. OfFiles(service), .. OfVariables(service)];
        return _spent <= MaxBytes ? errors
            : [$"the templates of the stack need more than {Amount.Bytes(MaxBytes)}; let the programs read files"];
    }

    private IEnumerable<string> OfFiles(ServiceSpec service)
    {
        var bytes = 0;
        foreach (var mount in service.Container.Secrets.Where(each => templates.Contains(each.Version)))
        {
            if (_spent <= MaxBytes && (bytes += Fill(service, mount).Length) > FileTemplate.MaxBytes)
                return [$"{mount.Source}: {FileTemplate.TooLarge}"];
        }
        return [];
    }

    private IEnumerable<string> OfVariables(ServiceSpec service)
    {
        var bytes = 0;
        foreach (var name in service.Container.SecretEnvironment.Keys.TakeWhile(_ => _spent <= MaxBytes))
        {
            var value = Spend(SecretEnvironment.Fill(service.Container, name, Read, each => TextOf(service, each)));
            if (SecretEnvironment.FindValueError(name, value) is { } error)
                yield return $"{SecretEnvironment.Key}.{name}: {error}";
            else if ((bytes += value.Length) > SecretEnvironment.MaxTotalBytes)
            {
                yield return $"{SecretEnvironment.Key}: {SecretEnvironment.TooLarge}";
                yield break;
            }
        }
    }

    private byte[] Fill(ServiceSpec service, SecretMount mount)
    {
        byte[] ValueOf(Placeholder each) => FileTemplate.FindMount(service.Container, each) is { } other ? Read(other)
            : Encoding.UTF8.GetBytes(TextOf(service, each));
        return FileTemplate.TryParse(Read(mount), out var template, out _) ? Spend(template.Render(ValueOf)) : [];
    }

    private static string TextOf(ServiceSpec service, Placeholder placeholder) => placeholder.Word == "env"
        ? service.Container.Environment.GetValueOrDefault(placeholder.Argument, "")
        : service.Labels.GetValueOrDefault(placeholder.Argument, "");

    private byte[] Read(SecretMount mount) => _spent > MaxBytes ? [] : Spend(Open(mount.Version));

    private byte[] Open(string version) =>
        _contents.TryGetValue(version, out var known) ? known : _contents[version] = open(version) ?? [];

    private byte[] Spend(byte[] bytes)
    {
        _spent += bytes.Length;
        return bytes;
    }
}
