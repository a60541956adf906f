using System.Collections.Concurrent;
using System.Formats.Tar;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Orchestrator.DockerApi.BuildKit;

namespace Orchestrator.Tests.DockerApi;

/// <summary>Answers the agent's calls as the session of buildx does. All its files have the same time.</summary>
internal sealed class SessionServices
{
    private const uint UsualMode = 0x1A4;

    public Dictionary<string, string> Files { get; } = [];

    /// <summary>The steps that the session has reached, such as "send Dockerfile".</summary>
    public ConcurrentQueue<string> Steps { get; } = [];

    /// <summary>Runs before each step, and fails it by throwing an <see cref="RpcException"/>.</summary>
    public Action<string> BeforeStep { get; set; } = _ => { };

    /// <summary>Changes the packets with the content of files.</summary>
    public Func<FilePacket, FilePacket> Distort { get; set; } = packet => packet;

    /// <summary>The content of the first file of the outputs, which are a directory and an archive.</summary>
    public string[] Outputs { get; } = ["", ""];

    public async Task HandleAsync(HttpContext http)
    {
        var status = Status.DefaultSuccess;
        http.Response.ContentType = "application/grpc";
        try
        {
            await AnswerAsync(new SessionCall(http));
        }
        catch (RpcException e)
        {
            status = e.Status;
        }
        http.Response.AppendTrailer("grpc-status", $"{(int)status.StatusCode}");
        http.Response.AppendTrailer("grpc-message", status.Detail);
    }

    private Task AnswerAsync(SessionCall call) => call.Method switch
    {
        "FileSync/DiffCopy" => SendFilesAsync(call),
        "FileSend/DiffCopy" when call.Header("buildkit-attachable-exporter-id") is ["0"] => TakeDirectoryAsync(call),
        "FileSend/DiffCopy" => TakeArchiveAsync(call),
        "Upload/Pull" => UploadAsync(call),
        "Secrets/GetSecret" => ReplyAsync(call, "secret", new Piece { Data = ByteString.CopyFromUtf8("hunter2") }),
        "SSH/CheckAgent" => ReplyAsync(call, "ssh", new NoFields()),
        "Auth/Credentials" => ReplyAsync(call, "login", new ClientLogin()),
        _ => throw new RpcException(new Status(StatusCode.Unimplemented, call.Method)),
    };

    private void Reach(string step)
    {
        Steps.Enqueue(step);
        BeforeStep(step);
    }

    private async Task ReplyAsync(SessionCall call, string step, IMessage answer)
    {
        while (await call.ReadAsync(Named.Parser) is not null)
            continue;
        Reach(step);
        await call.WriteAsync(answer);
    }

    private async Task SendFilesAsync(SessionCall call)
    {
        var names = Files.Keys.Intersect(call.Header("followpaths")).ToList();
        foreach (var name in names)
        {
            Reach($"list {name}");
            var facts = new FileFacts { Path = ByteString.CopyFromUtf8(name), Size = Files[name].Length };
            await call.WriteAsync(new FilePacket { File = new FileFacts(facts) { Mode = UsualMode } });
        }
        await call.WriteAsync(new FilePacket());
        while (await call.ReadAsync(FilePacket.Parser) is { Kind: FilePacketKind.Wanted, Index: var index })
        {
            Reach($"send {names[(int)index]}");
            foreach (var part in (string[])[Files[names[(int)index]], ""])
                await call.WriteAsync(Distort(
                    new() { Kind = FilePacketKind.Data, Index = index, Data = ByteString.CopyFromUtf8(part) }));
        }
        names.ForEach(name => Reach($"finish {name}"));
        await call.WriteAsync(new FilePacket { Kind = FilePacketKind.Done });
    }

    private async Task UploadAsync(SessionCall call)
    {
        Reach("upload");
        using var archive = new MemoryStream();
        await using (var writer = new TarWriter(archive, leaveOpen: true))
            foreach (var (name, text) in Files)
                await writer.WriteEntryAsync(new UstarTarEntry(TarEntryType.RegularFile, name)
                {
                    DataStream = new MemoryStream(Encoding.UTF8.GetBytes(text)),
                });
        await call.WriteAsync(new Piece { Data = ByteString.CopyFrom(archive.ToArray()) });
    }

    private async Task TakeDirectoryAsync(SessionCall call)
    {
        while (await call.ReadAsync(FilePacket.Parser) is { File: not null })
            continue;
        Reach("directory");
        await call.WriteAsync(new FilePacket { Kind = FilePacketKind.Wanted });
        Outputs[0] = (await call.ReadAsync(FilePacket.Parser))!.Data.ToStringUtf8();
        await call.WriteAsync(new FilePacket { Kind = FilePacketKind.Done });
        while (await call.ReadAsync(FilePacket.Parser) is not null)
            continue;
    }

    private async Task TakeArchiveAsync(SessionCall call)
    {
        using var archive = new MemoryStream();
        while (await call.ReadAsync(Piece.Parser) is { } piece)
            piece.Data.WriteTo(archive);
        Reach("archive");
        archive.Position = 0;
        await using var reader = new TarReader(archive);
        while (await reader.GetNextEntryAsync() is { } entry)
            if (entry.DataStream is { } content)
                Outputs[1] = (await ByteString.FromStreamAsync(content)).ToStringUtf8();
    }
}
