using Orchestrator.Model.Routes;

namespace Orchestrator.Model.Services;

/// <summary>An edit of routes, published ports or callers makes no version. So the earlier versions get it, too, and an
/// undo cannot open what it has closed. Each version keeps the port on which its program listens.</summary>
internal sealed class AccessEdits(ServiceSpec before, ServiceSpec after)
{
    public void ApplyTo(ServiceSpec earlier)
    {
        if (earlier.NetworkMode != after.NetworkMode || earlier.Job is not null)
            return;
        if (!Equals(before.Allow, after.Allow))
            earlier.Allow = after.Allow?.Clone();
        EditRoutes(earlier);
        EditPorts(earlier);
    }

    private void EditRoutes(ServiceSpec earlier)
    {
        var edited = after.Http.Except(before.Http)
            .Select(route => new HttpRoute(route) { Port = PortOf(route, earlier) }).ToList();
        var outdated = before.Http.Except(after.Http).Concat(edited).Select(HttpRoutes.Name).ToList();
        foreach (var route in earlier.Http.Where(route => outdated.Contains(HttpRoutes.Name(route))).ToList())
            earlier.Http.Remove(route);
        earlier.Http.Add(edited);
    }

    private int PortOf(HttpRoute route, ServiceSpec earlier) =>
        (from alike in before.Http.Where(other => other.Port == route.Port).Prepend(route)
         from old in earlier.Http
         where route.Port > 0 && old.Port > 0 && HttpRoutes.Name(old) == HttpRoutes.Name(alike)
         select old.Port).FirstOrDefault(route.Port);

    private void EditPorts(ServiceSpec earlier)
    {
        var edited = after.Ports.Except(before.Ports).Select(port => new PortSpec(port)
        {
            Target = (earlier.Ports.FirstOrDefault(old => AreOneEntry(old, port)) ?? port).Target,
        }).Where(port => port.Mode == PortMode.Ingress).ToList();
        var outdated = before.Ports.Except(after.Ports).Concat(edited).ToList();
        foreach (var port in earlier.Ports.Where(old => outdated.Exists(port => AreOneEntry(old, port))).ToList())
            earlier.Ports.Remove(port);
        earlier.Ports.Add(edited);
    }

    private static bool AreOneEntry(PortSpec one, PortSpec other) => one.Mode == PortMode.Ingress
        && (one.Mode, one.Protocol, one.Published) == (other.Mode, other.Protocol, other.Published);
}
