using Orchestrator.DockerApi.Wire;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Docker passes the arguments of <c>top</c> to ps, and CI servers choose their columns that way.</summary>
internal static class TopColumns
{
    public static TopResponse Choose(TopResponse all, string arguments)
    {
        if (arguments is "" or "-ef" or "aux" or "-aux")
            return all;
        var names = arguments.Split(' ') is ["-eo" or "-o", var list] ? list.Split(',') : throw Refuse();
        var places = Array.ConvertAll(names, name => all.Titles.IndexOf(IsCommand(name) ? "CMD" : TitleOf(name)));
        if (places.Contains(-1) || names.Length > all.Titles.Count)
            throw Refuse();
        var rows = all.Processes.Select(row => names.Zip(places, (name, place) => Show(name, row.Fields[place])));
        return new TopResponse
        {
            Titles = { names.Select(TitleOf) }, Processes = { rows.Select(row => new TopProcess { Fields = { row } }) },
        };
    }

    private static bool IsCommand(string name) => name is "comm" or "args" or "command";

    private static string TitleOf(string name) => IsCommand(name) ? "COMMAND" : name.ToUpperInvariant();

    private static string Show(string name, string value) =>
        name == "comm" ? Path.GetFileName(value.Split(' ')[0]) : value;

    private static DockerException Refuse() =>
        DockerException.Failed("ps: error: expected -ef, or -eo with uid, pid, ppid, stime, tty, time, comm or args");
}
