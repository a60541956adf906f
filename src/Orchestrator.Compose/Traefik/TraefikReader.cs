using System.Text.RegularExpressions;
using Google.Protobuf;
using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Services;
using Orchestrator.Compose.Yaml;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Traefik;

/// <summary>Makes routes of Traefik's labels, or warns with the equal x-orc-http. A service gets all of its routers or
/// none, because a public route would also serve the paths of a missing protected one.</summary>
internal sealed partial class TraefikReader(StackDraft stack, bool makesRoutes)
{
    private const string Prefix = "traefik.";
    private const int LabelsMax = 5000, RoutesMax = 2000;

    private readonly HashSet<LabelledService> _failed = [];
    private readonly List<Router> _routers = [];
    private readonly IReadOnlyList<string> _entriesWithTls = EntryPoints.WithTls(stack.Spec.Services);

    public static void Read(StackDraft stack)
    {
        var labelled = stack.Services.Select(s => (s.Draft, s.Field, Labels: LabelsOf(s.Draft, s.Field)))
            .Where(s => s.Labels.Count > 0).ToList();
        stack.IgnoredLabels.AddRange(from s in labelled where s.Draft.Spec.Http.Count > 0 select s.Draft.Spec.Name);
        var services = labelled.Select(s => (s.Draft, Labels: new LabelledService(s.Labels, PortOf(s.Draft, s.Field))))
            .Where(s => !s.Labels.IsDisabled).ToList();
        var open = services.FindAll(s => s.Draft.Spec.Http.Count == 0);
        var mode = open.Count == 0 || labelled[0].Field.Report.HasErrors ? "ignore" : stack.TraefikMode();
        if (mode == "ignore")
            return;
        var reader = new TraefikReader(stack, mode == "routes");
        var obstacle = labelled.Sum(s => s.Labels.Count) > LabelsMax ? $"the stack has more than {LabelsMax} labels"
            : FindEntryMiddleware(stack);
        List<LabelGroup> middlewares = [.. services.SelectMany(s => s.Labels.Middlewares)];
        open.ForEach(service => reader.Translate(service.Labels, middlewares, obstacle));
        reader.Compare();
        var doubt = Exposure.FindDoubt(stack, services.Select(service => service.Labels));
        open.ForEach(service => reader.CheckReach(service.Draft, service.Labels, doubt));
        open.ForEach(service => reader.Finish(service.Draft, service.Labels));
    }

    private void Translate(LabelledService service, List<LabelGroup> middlewares, string? obstacle)
    {
        Try(service, "Traefik's labels", service.RefuseRest);
        foreach (var labels in service.Routers)
            Try(service, $"Traefik's router \"{labels.Name}\"", () => _routers.Add(
                obstacle is not null ? throw labels.First.Refuse(obstacle)
                : _routers.Sum(r => r.Terms.Count) > RoutesMax ? throw labels.First.Refuse("there are too many routes")
                : new Router(labels, service, middlewares, _entriesWithTls)));
    }

    private void Compare()
    {
        List<RuleTerm> secure = [.. _routers.Where(r => r.IsTls).SelectMany(r => r.Terms)];
        foreach (var router in _routers.FindAll(router => !router.TryYieldTo(secure)))
            Fail(router, router.Rule.Field.Node.At,
                "its middlewares may also protect HTTPS; write entrypoints=web or entrypoints=websecure");
        foreach (var (loser, winner) in RouterOrder.Differences([.. _routers.SelectMany(Check, (r, h) => (r, h))]))
            Fail(winner, winner.Rule.Field.Node.At,
                $"it would get requests that Traefik gives to \"{loser.Name}\", whose priority is higher");
    }

    private List<HttpRoute> Check(Router router)
    {
        var report = new Report("") { Budget = router.Rule.Field.Report.Budget };
        List<HttpRoute> routes =
            [.. router.ToItems().SelectMany(item => HttpReader.ReadRoutes(new Field("", "", item.At, item, report)))];
        foreach (var error in report.Errors)
            Fail(router, new(error.Line, error.Column, new(error.File, "", _ => null)),
                error.Field.Length > 0 ? $"{error.Field}: {error.Message}" : error.Message);
        return routes;
    }

    // Traefik's own settings decide which labels count, and a router that it has ignored may be an unprotected one.
    private void CheckReach(ServiceDraft draft, LabelledService service, string? doubt)
    {
        var (ofSwarm, ofContainer) = (RulesIn(draft.Spec.Labels.Keys), RulesIn(draft.Container.Labels.Keys));
        if (ofSwarm.Count > 0 && ofContainer.Except(ofSwarm).FirstOrDefault() is { } rule)
            Fail(service, service.Place.Node.At, $"the label {rule}",
                "Traefik reads either labels or deploy.labels, and they have different routers; remove one set");
        if (!makesRoutes || _failed.Contains(service))
            return;
        if (doubt is not null && !service.IsEnabled && service.Routers.Count > 0)
            service.Place.RefuseKey(
                $"the service has a router without the label traefik.enable, and {doubt}; add traefik.enable=true to "
                + "publish it, or traefik.enable=false if it must stay private");
        foreach (var router in _routers.Where(router => router.Service == service))
            if (Check(router).Exists(route => route.Host[0] == '*' && route.IsProtected()))
                router.Rule.Field.Warn(
                    $"the router \"{router.Name}\" does not protect the hosts of other stacks, whatever its priority "
                    + "is; give each of their routers the middleware");
    }

    private static List<string> RulesIn(IEnumerable<string> labels) =>
    [
        .. labels.Where(key => key.StartsWith($"{Prefix}http.routers.", StringComparison.OrdinalIgnoreCase)
            && key.EndsWith(".rule", StringComparison.OrdinalIgnoreCase)),
    ];

    private void Finish(ServiceDraft draft, LabelledService service)
    {
        var routers = _routers.FindAll(r => r.Service == service && r.Terms.Count > 0);
        if (_failed.Contains(service))
            return;
        if (routers.Count > 0 && service.GuessedPort is { } port)
            service.Place.Warn(
                $"the route leads to port {port}, but Traefik would prefer a lower port of the image's EXPOSE; add the "
                + "label traefik.http.services.NAME.loadbalancer.server.port");
        if (service.Routers.Count + service.Middlewares.Count == 0)
            service.Place.Warn("Traefik's labels name no router, so the service has no route; write x-orc-http");
        else if (makesRoutes)
            routers.ForEach(router => AddRoutes(draft, router));
        else if (routers.Count > 0)
            service.Place.Warn(
                "Traefik's labels have no effect; write `x-orc-traefik: routes` at the top level, or add this to the "
                + $"service:{RouteAdvice.Write(routers)}");
    }

    private void AddRoutes(ServiceDraft draft, Router router)
    {
        if (router.Chain.Users is var (name, content) && !stack.Spec.Secrets.Any(s => s.Name == name))
            stack.Spec.Secrets.Add(new SecretSpec { Name = name, Content = ByteString.CopyFromUtf8(content) });
        foreach (var item in router.ToItems())
            HttpReader.Read(router.Rule.Field with { Node = item }, draft);
        draft.Finish();
    }

    private void Try(LabelledService service, string subject, Action translate)
    {
        try
        {
            translate();
        }
        catch (LabelException e)
        {
            Fail(service, e.Place.Node.At, subject, e.Message);
        }
    }

    private void Fail(Router router, Position at, string reason) =>
        Fail(router.Service, at, $"Traefik's router \"{router.Name}\"", reason);

    private void Fail(LabelledService service, Position at, string subject, string reason)
    {
        _failed.Add(service);
        var place = service.Place;
        if (makesRoutes)
            place.Report.Error(at, place.Path, $"{subject} cannot become a route: {reason}");
        else
            place.Report.Warn(at, place.Path, $"no route is made, and no x-orc-http equals {subject}: {reason}");
    }

    private static List<Label> LabelsOf(ServiceDraft draft, Field service)
    {
        var pairs = draft.Spec.Labels.Concat(draft.Container.Labels).DistinctBy(l => l.Key)
            .Where(l => l.Key.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)).ToList();
        if (pairs.Count == 0)
            return [];
        var places = new[] { service.Find("labels"), service.Find("deploy")?.Find("labels") }.OfType<Field>()
            .Where(list => !list.IsNull)
            .SelectMany(KeyValues.Read, (list, label) => (label.Key, Field: label.Field with { Path = list.Path }))
            .ToLookup(label => label.Key, label => label.Field);
        var file = service.Nearest("label_file");
        return pairs.ConvertAll(l => new Label(l.Key[Prefix.Length..], l.Value, places[l.Key].LastOrDefault(file)));
    }

    private static string? PortOf(ServiceDraft draft, Field service) =>
        (service.Find("expose")?.OneOrMany() ?? []).Select(item => (item.Node as YamlScalar)?.Value.Split("/tcp")[0])
            .Concat(draft.Spec.Ports.Where(p => p.Protocol == Protocol.Tcp).Select(p => $"{p.Target}"))
            .MinBy(text => int.TryParse(text, out var port) ? port : int.MaxValue);

    private static string? FindEntryMiddleware(StackDraft stack) => (
        from service in stack.Spec.Services
        from word in service.Container.Command.Concat(service.Container.Environment.Keys)
        where EntryMiddleware().IsMatch(word)
        select $"the service {service.Name} gives middlewares to an entry point; name them at each router")
        .FirstOrDefault();

    [GeneratedRegex(@"entrypoints[._][^=]{1,64}[._]http[._]middlewares", RegexOptions.IgnoreCase)]
    private static partial Regex EntryMiddleware();
}
