using System.Text.RegularExpressions;
using Orchestrator.DockerSpecs;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>Names the placeholders of a Swarm service that get other values in the cluster.</summary>
internal static partial class PlaceholderNotes
{
    /// <param name="container">The container's spec of the service.</param>
    /// <param name="hasData">True if the move copies data of the service.</param>
    public static IEnumerable<string> Of(RequestJson container, bool hasData)
    {
        var texts = container["Env"].Texts.Append(container["Hostname"].Text);
        var words = string.Join(' ', texts.SelectMany(text => Placeholder().Matches(text)));
        if (words.Contains(SwarmNames.StackLabel) || words.Contains(SwarmNames.ImageLabel))
            yield return "a placeholder for a label com.docker.stack.* will be empty; write its value into the file";
        if (hasData && (words.Contains(".Node.Hostname") || words.Contains(".Node.ID")))
            yield return "its placeholder for the node can get another value, and programs such as RabbitMQ then miss "
                + "their data; write the present value into the file";
        if (hasData && words.Contains(".Task.Slot"))
            yield return "a replica can get the data of another {{.Task.Slot}}, unless the volume's name has the slot";
    }

    [GeneratedRegex(@"\{\{[^{}]*\}\}")]
    private static partial Regex Placeholder();
}
