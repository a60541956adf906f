using Google.Protobuf;
using Google.Protobuf.Collections;

namespace Orchestrator.Model.Users;

/// <summary>Hides the values of a spec that may contain a password. Plans hide the same fields.</summary>
public static class SpecValues
{
    public const string Hidden = PrivateText.Hidden;

    /// <summary>Changes the fields of one message, and not those of the messages in it.</summary>
    public static void Hide(IMessage message)
    {
        foreach (var map in MapsOf(message))
            foreach (var key in map.Keys.ToList())
                map[key] = Hidden;
        foreach (var words in WordsOf(message).Where(words => words.Count > 0))
        {
            words.Clear();
            words.Add(Hidden);
        }
        if (message is HttpProbe probe)
            probe.Path = probe.Path.Split('?')[0];
        if (message is ForwardAuth auth)
            auth.Url = Hidden;
    }

    /// <summary>Changes a message and all messages in it. Unlike <see cref="Hide"/>, it leaves a placeholder for each
    /// value, because the result may be applied again.</summary>
    public static void HideAll(IMessage message)
    {
        if (message is HttpProbe probe && probe.Path.Contains('?'))
            probe.Path = Hidden;
        Hide(message);
        var values = message.Descriptor.Fields.InDeclarationOrder().Select(field => field.Accessor.GetValue(message));
        foreach (var inner in values.SelectMany(AnswerMask.MessagesIn))
            HideAll(inner);
    }

    private static MapField<string, string>[] MapsOf(IMessage message) => message switch
    {
        Stack stack => [stack.DockerSpecs],
        ServiceSpec service => [service.Labels],
        ContainerSpec container =>
            [container.Environment, container.SecretEnvironment, container.Labels, container.Annotations],
        Hook hook => [hook.Environment],
        MountSpec mount => [mount.DriverOptions],
        VolumeSpec volume => [volume.DriverOptions, volume.Labels],
        NetworkSpec network => [network.Labels],
        Network network => [network.Labels],
        SecretSpec secret => [secret.Labels],
        Secret secret => [secret.Labels],
        HttpProbe probe => [probe.Headers],
        RouteOptions options => [options.RequestHeaders, options.ResponseHeaders],
        _ => [],
    };

    private static RepeatedField<string>[] WordsOf(IMessage message) => message switch
    {
        ContainerSpec container => [container.Entrypoint, container.Command],
        Hook hook => [hook.Command],
        Healthcheck check => [check.Test],
        Probe probe => [probe.Exec],
        VolumeSchedule schedule => [schedule.Before, schedule.After],
        _ => [],
    };
}
