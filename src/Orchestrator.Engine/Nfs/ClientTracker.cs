using System.Buffers.Binary;
using System.Text;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Nfs;

/// <summary>Tells a starting server which clients may take their locks back, as <c>nfsdcld</c> would. The cluster knows
/// these clients, so nothing is stored. Without an answer, each start would block all files for the grace period.
/// </summary>
internal sealed class ClientTracker : IDisposable
{
    // The layout is that of `struct cld_msg` in linux/nfsd/cld.h.
    private const int MessageBytes = 1034, CommandAt = 1, StatusAt = 2, BodyAt = 8;
    private const byte GraceStart = 4, GetVersion = 5;
    private const short InProgress = -115;
    private const int LookMs = 5, WaitMs = 1000;

    private volatile bool _isEnded;

    /// <param name="pipe">The kernel makes this file when the server starts, and waits a second for its reader.</param>
    /// <param name="hostnames">The names under which the clients have mounted the directory.</param>
    public ClientTracker(string pipe, IReadOnlyList<string> hostnames) =>
        new Thread(() => Run(pipe, hostnames)) { IsBackground = true, Name = "nfs clients" }.Start();

    public void Dispose() => _isEnded = true;

    public static IEnumerable<byte[]> Answer(byte[] question, IEnumerable<string> hostnames)
    {
        foreach (var hostname in question[CommandAt] == GraceStart ? hostnames : [])
        {
            var part = WithStatus(question, InProgress);
            var length = Encoding.UTF8.GetBytes($"Linux NFSv4.2 {hostname}", part.AsSpan(BodyAt + 2));
            BinaryPrimitives.WriteUInt16LittleEndian(part.AsSpan(BodyAt), (ushort)length);
            yield return part;
        }
        var last = WithStatus(question, 0);
        if (question[CommandAt] == GetVersion)
            last[BodyAt] = 1;
        yield return last;
    }

    private static byte[] WithStatus(byte[] question, short status)
    {
        byte[] answer = [.. question];
        BinaryPrimitives.WriteInt16LittleEndian(answer.AsSpan(StatusAt), status);
        return answer;
    }

    private void Run(string pipe, IReadOnlyList<string> hostnames)
    {
        try
        {
            while (!_isEnded && !FileSystem.Exists(pipe))
                Thread.Sleep(LookMs);
            using var file = FileSystem.Open(pipe, OpenFlags.ReadWrite);
            var (fd, question) = (file.Number(), new byte[MessageBytes]);
            while (!_isEnded && FileDescriptors.Poll(fd, PollEvents.Readable, WaitMs) is var events
                && (events & ~PollEvents.Readable) == 0)
                if (events != 0 && FileDescriptors.Read(fd, question) == MessageBytes)
                    foreach (var answer in Answer(question, hostnames))
                        FileDescriptors.Write(fd, answer);
        }
        catch (IOException)
        {
            // The server has ended, or has gone on without a reader. It then only waits for the whole grace period.
        }
    }
}
