using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Services;
using Orchestrator.Model;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Routes;

namespace Orchestrator.Compose.Stacks;

/// <summary>Reads x-orc-preview.</summary>
internal static class PreviewReader
{
    private static readonly Keys<StackDraft> s_keys = new("x-orc-preview")
    {
        { "domain", ReadDomain },
        { "tls", ReadTls },
        { "lives", ReadLife },
        { "without", ReadWithout },
        { "outside", (f, s) => s.Spec.Preview.Outside = f.Flag() ?? false },
        { "clean", (f, s) => s.Spec.Preview.Clean = f.Text("the name of a job") ?? "" },
        { "check", (f, s) => s.Spec.Preview.Check = f.Text("the name of a job") ?? "" },
    };

    public static void Read(Field field, StackDraft stack)
    {
        stack.Spec.Preview = new PreviewSettings();
        s_keys.Read(field, stack);
    }

    private static void ReadDomain(Field field, StackDraft stack)
    {
        const string Accepted = "a domain such as preview.example.com";
        var domain = stack.Spec.Preview.Domain = field.Text(Accepted)?.ToLowerInvariant() ?? "";
        if (domain.Length > 0 && (!HttpRoutes.IsHost(domain) || domain.Contains('*')))
            field.Expected(Accepted);
    }

    private static void ReadTls(Field field, StackDraft stack)
    {
        const string Accepted = "auto, off, or the name of a secret with a wildcard certificate";
        var tls = stack.Spec.Preview.Tls = field.Written(Accepted) ?? "";
        stack.Afterwards(() =>
        {
            if (tls is not ("" or "auto" or "off")
                && !stack.Spec.Secrets.Any(secret => secret.Kind == SecretKind.Secret && secret.Name == tls))
                field.Expected(Accepted);
        });
    }

    private static void ReadLife(Field field, StackDraft stack)
    {
        var ms = ValueReaders.Duration(field);
        if (ms is < PreviewLimits.LifeLeastMs or > PreviewLimits.LifeMostMs)
            field.Expected(PreviewLimits.LifeAccepted);
        stack.Spec.Preview.LivesMs = ms ?? 0;
    }

    private static void ReadWithout(Field field, StackDraft stack)
    {
        foreach (var item in field.OneOrMany())
            if (item.Text("the name of a service") is { } name)
            {
                stack.Spec.Preview.Without.Add(name);
                stack.Afterwards(() => item.WarnIf(
                    !stack.HasService(name) && !stack.Inactive.Contains(name), "names no service of this file"));
            }
    }
}
