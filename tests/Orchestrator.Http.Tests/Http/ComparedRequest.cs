namespace Orchestrator.Tests.Http;

/// <summary>A request that is sent through nginx and through the node. Each character is one byte.</summary>
/// <param name="Name">The kind of request.</param>
/// <param name="Text">Everything that the client sends.</param>
/// <param name="Answer">Everything that the replica answers.</param>
internal sealed record ComparedRequest(string Name, string Text, string Answer)
{
    public const string Host = "shop.test";

    /// <summary>Headers that nginx would otherwise add itself.</summary>
    public const string Origin = "Server: replica\r\nDate: Tue, 01 Jan 2030 00:00:00 GMT\r\n";

    public const string Ok = $"HTTP/1.1 200 OK\r\n{Origin}Content-Length: 2\r\n\r\nok";

    /// <summary>The path of a second request, which shows whether the connection stayed open.</summary>
    public const string NextPath = "/next";

    /// <summary>True if the replica closes the connection after its response.</summary>
    public bool Closes { get; init; }

    /// <summary>True if the replica answers before it reads the body.</summary>
    public bool IsEarly { get; init; }

    /// <summary>True if it depends on timing how much of the request reaches the replica.</summary>
    public bool IsForClientOnly { get; init; }

    public bool IsHead => Text.StartsWith("HEAD ", StringComparison.Ordinal);
}
