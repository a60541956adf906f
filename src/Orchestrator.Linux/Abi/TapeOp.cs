using System.Runtime.InteropServices;

namespace Orchestrator.Linux.Abi;

[StructLayout(LayoutKind.Sequential)]
internal unsafe struct TapeOp
{
    public nint Call;
    public fixed long Arguments[6];
    public nint* Result;
    public TapeOp* Next;
    public ulong Tolerated1;
    public TapeOp* Next1;
    public ulong Tolerated2;
    public TapeOp* Next2;
    public long Index;
    public TapeOp* NextIfZero;
}
