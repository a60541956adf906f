using System.Globalization;
using System.Text;

namespace Orchestrator.Tests.Http;

/// <summary>A replica that records its requests, and answers as <see cref="Present"/> says.</summary>
internal sealed class NotingReplica
{
    private readonly List<string> _notes = [];

    public ComparedRequest? Present { get; set; }

    /// <summary>Returns the requests since the last call.</summary>
    public string[] Take()
    {
        lock (_notes)
        {
            string[] all = [.. _notes];
            _notes.Clear();
            return all;
        }
    }

    public async Task ServeAsync(RawConnection connection)
    {
        while (true)
        {
            var head = await connection.ReadHeadAsync();
            if (!head.EndsWith("\r\n\r\n", StringComparison.Ordinal))
                return;
            if (head.Contains($" {ComparedRequest.NextPath} ", StringComparison.Ordinal))
                await connection.WriteAsync(ComparedRequest.Ok);
            else if (!await AnswerAsync(connection, head, Present!))
                return;
        }
    }

    private async Task<bool> AnswerAsync(RawConnection connection, string head, ComparedRequest request)
    {
        if (request.IsEarly)
            await connection.WriteAsync(request.Answer);
        var body = await ReadBodyAsync(connection, head);
        if (!request.IsForClientOnly)
            lock (_notes)
                _notes.Add(head + body);
        if (!request.IsEarly)
            await connection.WriteAsync(request.Answer);
        return !request.Closes;
    }

    private static async Task<string> ReadBodyAsync(RawConnection connection, string head)
    {
        var headers = MessageLines.Headers(head);
        if (headers.GetValueOrDefault("content-length") is { } length)
            return await connection.ReadAsync(int.Parse(length, CultureInfo.InvariantCulture));
        return headers.ContainsKey("transfer-encoding") ? await ReadChunksAsync(connection) : "";
    }

    private static async Task<string> ReadChunksAsync(RawConnection connection)
    {
        var all = new StringBuilder();
        int size;
        do
        {
            var line = await connection.ReadToAsync("\r\n");
            size = MessageLines.ChunkSize(line);
            all.Append(line).Append(size > 0 ? await connection.ReadAsync(size + 2) : "");
        }
        while (size > 0);
        for (var line = ""; line != "\r\n";)
            all.Append(line = await connection.ReadToAsync("\r\n"));
        return all.ToString();
    }
}
