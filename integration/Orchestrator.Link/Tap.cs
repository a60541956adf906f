using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text;

namespace Orchestrator.Link;

/// <summary>A network device whose frames this process reads and writes. It exists as long as the process.</summary>
internal sealed class Tap
{
    private const int ReadAndWrite = 2, RequestBytes = 40, FlagsOffset = 16, Interrupted = 4;
    private const nuint SetInterface = 0x400454ca;
    private const short EthernetWithoutHeader = 0x1002;

    private readonly int _file = open("/dev/net/tun\0"u8.ToArray(), ReadAndWrite);
    private readonly byte[] _buffer = new byte[2048];

    public Tap(string name)
    {
        var request = new byte[RequestBytes];
        Encoding.ASCII.GetBytes(name).CopyTo(request, 0);
        BitConverter.GetBytes(EthernetWithoutHeader).CopyTo(request, FlagsOffset);
        if (ioctl(_file, SetInterface, request) < 0)
            throw new IOException($"the device {name} cannot be made: {new Win32Exception().Message}");
    }

    /// <returns>The next frame, or null if the device is gone.</returns>
    public byte[]? Read()
    {
        nint size;
        do
            size = read(_file, _buffer, _buffer.Length);
        while (size < 0 && Marshal.GetLastPInvokeError() == Interrupted);
        return size > 0 ? _buffer[..(int)size] : null;
    }

    /// <summary>A device that is down loses the frame, as a real one would.</summary>
    public void Write(byte[] frame) => _ = write(_file, frame, frame.Length);

    [DllImport("libc", SetLastError = true)]
    private static extern int open(byte[] path, int flags);

    [DllImport("libc", SetLastError = true)]
    private static extern int ioctl(int file, nuint request, [In, Out] byte[] argument);

    [DllImport("libc", SetLastError = true)]
    private static extern nint read(int file, [Out] byte[] buffer, nint size);

    [DllImport("libc")]
    private static extern nint write(int file, byte[] buffer, nint size);
}
