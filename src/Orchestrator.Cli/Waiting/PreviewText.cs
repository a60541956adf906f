using Orchestrator.Cli.Options;
using Orchestrator.Model;

namespace Orchestrator.Cli.Waiting;

internal static class PreviewText
{
    /// <summary>Returns the lines that tell a user how to reach a preview.</summary>
    public static string Describe(PreviewStatus preview) =>
        $"preview {preview.Stack} ends on {Times.Of(preview.EndsMs)}\n"
        + DescribeHosts(preview)
        + (preview.Addresses.Any(address => address.StartsWith("http", StringComparison.Ordinal))
            ? $"  password: orc preview password {preview.Stack}\n" : "");

    public static string DescribeHosts(PreviewStatus preview) =>
        string.Concat(preview.Rewrites.Select(line => $"  rewritten: {Text.OneLine(line)}\n"))
        + string.Concat(preview.Addresses.Select(address => $"  address: {Text.OneLine(address)}\n"));
}
