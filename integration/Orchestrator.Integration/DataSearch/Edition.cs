using System.Collections.Immutable;

namespace Orchestrator.Integration.DataSearch;

/// <summary>A version of the compose file of an <see cref="EditStory"/>. Each name has the number of the step that has
/// changed it last, so no name comes twice.</summary>
internal sealed record Edition(int StackStep = 0, int Setting = 0)
{
    public string Stack => $"s{StackStep}";

    public string Text => $$"""
        name: {{Stack}}
        services:
        {{string.Join('\n', EditStory.Kinds.Select(Service))}}
        volumes:
          {{DataOf(DataKind.Manual)}}: {x-orc-standby: true}
          {{(Data.ContainsKey(DataKind.Unnamed) ? $"{DataOf(DataKind.Unnamed)}:" : "")}}
        """;

    private ImmutableDictionary<DataKind, int> Services { get; init; } = [];

    private ImmutableDictionary<DataKind, int> Data { get; init; } = [];

    public string ServiceOf(DataKind data) => $"{Project.NameOf(data)}{Services.GetValueOrDefault(data)}";

    public Edition After(EditStep step, int number) => step.Edit switch
    {
        Edit.RenameData => this with { Data = Data.SetItem(step.Data, number) },
        Edit.RenameService => this with { Services = Services.SetItem(step.Data, number) },
        Edit.RenameServiceAndData => this with
        {
            Data = Data.SetItem(step.Data, number),
            Services = Services.SetItem(step.Data, number),
        },
        Edit.RenameStack => this with { StackStep = number },
        _ => this with { Setting = number },
    };

    private string DataOf(DataKind data) => $"{Project.NameOf(data)}{Data.GetValueOrDefault(data)}";

    // The volume without a name gets one at its first rename.
    private string MountOf(DataKind data) => data switch
    {
        DataKind.Directory => $"./{DataOf(data)}:/data",
        DataKind.Unnamed when !Data.ContainsKey(data) => "/data",
        _ => $"{DataOf(data)}:/data",
    };

    private string Service(DataKind data) => $$"""
          {{ServiceOf(data)}}:
            image: {{Lab.Registry}}/busybox:1
            command: [sh, /journal/writer, {{data}}]
            environment: {SETTING: "{{Setting}}"}
            stop_grace_period: 1s
            volumes:
              - {{MountOf(data)}}
              - {{Journal.Volume}}
        """;
}
