using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Stacks;

/// <summary>Finds the service or stack that a name in a daily command means.</summary>
/// <param name="project">The stack of the current directory's compose file, or null.</param>
internal sealed class ServiceNames(IReadOnlyList<ServiceStatus> all, string? project)
{
    public const string Help =
        "a service or a stack; STACK/SERVICE and STACK/ work everywhere [the stack of this directory's compose file]";

    public static async Task<ServiceNames> ReadAsync(Session session, CancellationToken cancellation)
    {
        var answer = await session.Api.ListServicesAsync(new ListServicesRequest(), cancellationToken: cancellation);
        return new ServiceNames(answer.Services, FindProject(session, answer.Services));
    }

    /// <summary>Returns the stack of this directory's compose file, or null. A broken file counts only if its stack
    /// runs, because its name is then no mere guess.</summary>
    public static string? FindProject(Session session, IEnumerable<ServiceStatus> services)
    {
        var project = ComposeOptions.FindStack(session);
        if (project?.Error is null)
            return project?.Stack;
        if (!services.Any(status => status.Service.Stack == project.Stack))
            return null;
        session.WarnOnce($"{project.Error}; this directory still means stack {project.Stack}");
        return project.Stack;
    }

    /// <summary>Adds the stack to the name of a service or slot of this directory's project, if another stack has
    /// such a service, too. The servers look up all other names.</summary>
    public static async Task<string> CompleteAsync(Session session, string name, CancellationToken cancellation)
    {
        if (name.Contains('/', StringComparison.Ordinal)
            || ComposeOptions.FindStack(session)?.Stack is not { } stack)
            return name;
        var names = await ReadAsync(session, cancellation);
        var service = name.LastIndexOf('.') is > 0 and var dot && int.TryParse(name[(dot + 1)..], out _)
            ? name[..dot] : name;
        return names.FindService($"{stack}/{service}") is null || names.Alike(service) is [_]
            ? name : $"{stack}/{name}";
    }

    /// <summary>In a project, a bare name never means a service of another stack.</summary>
    /// <param name="name">An empty name means the project's stack.</param>
    /// <exception cref="RefusedException">The name means nothing, or several services.</exception>
    public NamedServices Find(string name) => TryFind(name) ?? FindBySwarmName(name) ?? throw Refuse(name);

    public NamedServices? TryFind(string name)
    {
        if (name.Length == 0 || name.EndsWith('/'))
            return FindStack(name.Length > 0 ? name[..^1] : project ?? "");
        if (name.Contains('/', StringComparison.Ordinal))
            return FindService(name);
        return (project is not null ? FindService($"{project}/{name}")
            : Alike(name) is [var only] ? FindService(only) : null) ?? FindStack(name);
    }

    /// <summary>Returns whether any stack has a service of this name.</summary>
    public bool IsService(string name) => all.Any(status => Is(status.Service, name));

    private static bool Is(Service service, string name) =>
        service.Name == name || $"{service.Stack}_{service.Name}" == name;

    private List<string> Alike(string name) =>
    [
        .. all.Select(status => status.Service)
            .Where(service => Is(service, name) && !PreviewNames.IsPreview(service.Stack))
            .Select(service => service.Id).Order(StringComparer.Ordinal),
    ];

    private NamedServices? FindBySwarmName(string name) =>
        Alike(name) is [var only] && only.Replace('/', '_') == name ? FindService(only) : null;

    private NamedServices? FindService(string id) => all.FirstOrDefault(status => status.Service.Id == id) is { } found
        ? new NamedServices(found.Service.Stack, [found], IsStack: false) : null;

    private NamedServices? FindStack(string stack) =>
        all.Where(status => status.Service.Stack == stack && status.Service is { Removing: false, Run: null })
            .OrderBy(status => status.Service.Name, StringComparer.Ordinal).ToList() is [_, ..] services
            ? new NamedServices(stack, services, IsStack: true) : null;

    private RefusedException Refuse(string name)
    {
        if (name.Length == 0)
            return project is null
                ? new RefusedException(
                    "name a service or a stack, because this directory has no compose file", ExitCode.Usage)
                : new RefusedException(MessageLayout.WithChoices(
                    $"stack {project} of this directory does not run", ("to deploy it", "orc apply"),
                    ("to list the stacks", "orc status --all")));
        var alike = Alike(name);
        if (project is null && alike.Count > 1)
            return new RefusedException($"\"{name}\" is in several stacks; write one of {string.Join(", ", alike)}");
        return new RefusedException(alike.Count > 0
            ? $"stack {project} of this directory has no service \"{name}\"; write {string.Join(" or ", alike)}"
            : $"there is no service or stack \"{name}\"; `orc service ls` lists them");
    }
}
