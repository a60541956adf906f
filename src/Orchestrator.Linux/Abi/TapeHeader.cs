using System.Runtime.InteropServices;

namespace Orchestrator.Linux.Abi;

[StructLayout(LayoutKind.Sequential)]
internal unsafe struct TapeHeader
{
    public nint CloneCall;
    public fixed long CloneArguments[5];
    public TapeOp* First;
    public TapeOp* End;
    public nint ErrorFd;
    public long ReportedStep, ReportedErrno;
}
