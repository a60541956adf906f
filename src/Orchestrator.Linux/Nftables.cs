using System.Runtime.InteropServices;

namespace Orchestrator.Linux;

/// <summary>The kernel refused a transaction of nftables commands, and changed nothing.</summary>
public sealed class NftablesException(string message) : IOException(message);

/// <summary>
/// Runs nftables commands by the library libnftables, in the network namespace of the thread that made this object.
/// Only one thread at a time may use it. Each call of <see cref="Run"/> is one transaction.
/// </summary>
public sealed unsafe class Nftables : IDisposable
{
    internal const int NetlinkFamily = 12;

    private const string Name = "libnftables.so.1";
    private const uint HandleFlag = 8;
    private const int LongestQuote = 4000;

    // Versions before 1.0.3 refuse this, although the kernel has no such limit.
    private const string CounterInKey =
        "table ip orchestrator_trial { map m { typeof ip daddr . numgen inc mod 2 : ip daddr; }; }";

    // Old versions keep global data for a context, and corrupt memory if two contexts exist at the same time.
    private static readonly Lock s_oldLibrary = new Lock();
    private static bool? s_isOld;

    // libnftables aborts the process if its socket has a number that select cannot use. So it runs on a thread with its
    // own table of descriptors. A new thread inherits the network namespace.
    private readonly NetnsThread _thread = new();
    private nint _context;
    private bool _disposed;

    /// <exception cref="NftablesException">libnftables is not installed, or the kernel is too old.</exception>
    public Nftables()
    {
        try
        {
            _thread.RunAsync(Open).GetAwaiter().GetResult();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>True if the library is older than 1.0.3, and so cannot have a counter as a part of a key.</summary>
    public bool IsOld { get; private set; }

    /// <summary>
    /// Runs commands in the syntax of <c>nft -f</c>, and returns their output. If <paramref name="withHandles"/> is
    /// true, a listing contains the handle of each rule, which is needed to delete the rule.
    /// </summary>
    /// <exception cref="NftablesException">A command failed. The message contains libnftables' error and the commands,
    /// because the line number in that error is always that of the first line.</exception>
    public string Run(string commands, bool withHandles = false)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        return _thread.RunAsync(() => IsOld ? RunAlone(commands, withHandles) : RunIn(_context, commands, withHandles))
            .GetAwaiter().GetResult();
    }

    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        if (_context != 0)
            _thread.RunAsync(() => nft_ctx_free(_context)).GetAwaiter().GetResult();
        _thread.Dispose();
    }

    private void Open()
    {
        try
        {
            FileDescriptors.UnshareTable();
            lock (s_oldLibrary)
                IsOld = s_isOld ??= !Accepts(CounterInKey);
            _context = IsOld ? 0 : NewContext();
        }
        catch (LinuxException e)
        {
            throw new NftablesException($"firewall rules need Linux 5.9 or later ({e.Message})");
        }
        catch (DllNotFoundException e)
        {
            throw new NftablesException(
                $"{Name} is missing: install the package libnftables1 (Debian, Ubuntu) or nftables "
                + $"({e.Message.Split('\n')[0]})");
        }
    }

    private static nint NewContext()
    {
        var context = nft_ctx_new(0);
        if (nft_ctx_buffer_output(context) == 0 && nft_ctx_buffer_error(context) == 0)
            return context;
        nft_ctx_free(context);
        throw new NftablesException($"{Name} cannot buffer what it prints");
    }

    private static bool Accepts(string commands)
    {
        try
        {
            RunAlone(commands, withHandles: false, isDry: true);
            return true;
        }
        catch (NftablesException)
        {
            return false;
        }
    }

    private static string RunAlone(string commands, bool withHandles, bool isDry = false)
    {
        lock (s_oldLibrary)
        {
            var context = NewContext();
            try
            {
                nft_ctx_set_dry_run(context, isDry);
                return RunIn(context, commands, withHandles);
            }
            finally
            {
                nft_ctx_free(context);
            }
        }
    }

    private static string RunIn(nint context, string commands, bool withHandles)
    {
        nft_ctx_output_set_flags(context, withHandles ? HandleFlag : 0);
        int result;
        fixed (byte* p = Libc.Z(commands))
            result = nft_run_cmd_from_buffer(context, p);
        var output = Marshal.PtrToStringUTF8((nint)nft_ctx_get_output_buffer(context)) ?? "";
        var error = Marshal.PtrToStringUTF8((nint)nft_ctx_get_error_buffer(context)) ?? "";
        return result == 0
            ? output
            : throw new NftablesException($"nftables refused: {error.Split('\n')[0]}, in:\n{commands[..Math.Min(commands.Length, LongestQuote)]}");
    }

    [DllImport(Name)] private static extern nint nft_ctx_new(uint flags);
    [DllImport(Name)] private static extern void nft_ctx_free(nint context);
    [DllImport(Name)] private static extern void nft_ctx_output_set_flags(nint context, uint flags);
    [DllImport(Name)] private static extern void nft_ctx_set_dry_run(nint context, bool isDry);
    [DllImport(Name)] private static extern int nft_ctx_buffer_output(nint context);
    [DllImport(Name)] private static extern int nft_ctx_buffer_error(nint context);
    [DllImport(Name)] private static extern byte* nft_ctx_get_output_buffer(nint context);
    [DllImport(Name)] private static extern byte* nft_ctx_get_error_buffer(nint context);
    [DllImport(Name)] private static extern int nft_run_cmd_from_buffer(nint context, byte* commands);
}
