using System.Globalization;
using System.Text;
using Orchestrator.Linux.Abi;

namespace Orchestrator.Linux.Tapes;

/// <summary>
/// A system call of a <see cref="Tape"/>, and the steps that may follow it. If the call fails with an error that is not
/// tolerated, the child process ends and reports the index of this step.
/// </summary>
public sealed class Step
{
    private (ulong Mask, int Target)? _first, _second;

    internal Step(int index, Syscall call, string field, Argument[] arguments)
    {
        Index = index;
        Call = call;
        Field = field;
        Arguments = arguments;
    }

    public int Index { get; }

    public Syscall Call { get; }

    /// <summary>The field of config.json that needs this step. Error messages contain it.</summary>
    public string Field { get; }

    public IReadOnlyList<Argument> Arguments { get; }

    /// <summary>The index of the next step after success. By default, this is the following step.</summary>
    public int? Next { get; set; }

    /// <summary>
    /// The index of the next step if the result is 0. By default, this is the same as <see cref="Next"/>. It is needed
    /// after a clone, which returns 0 only in the child.
    /// </summary>
    public int? NextIfZero { get; set; }

    /// <summary>Memory to which the result is written, so that a later step can send it to the parent.</summary>
    public (Argument.Block Memory, int Offset)? ResultIn { get; set; }

    /// <summary>
    /// Set if this step is an alternative to another step, such as a second way to open a file. The result then
    /// replaces the result of that step, and later steps use it.
    /// </summary>
    public Step? ResultOf { get; set; }

    internal (ulong Mask, int Target) First => _first ?? (0, Index + 1);

    internal (ulong Mask, int Target) Second => _second ?? (0, Index + 1);

    /// <summary>Continues with the following step if the call fails with one of these errors.</summary>
    public Step Tolerate(params ReadOnlySpan<int> errnos) => OnError(Index + 1, errnos);

    /// <summary>
    /// Continues with the step <paramref name="target"/> if the call fails with one of these errors. At most two
    /// different targets are possible, and the error numbers must be below 64.
    /// </summary>
    public Step OnError(int target, params ReadOnlySpan<int> errnos)
    {
        ulong mask = 0;
        foreach (var errno in errnos)
            mask |= errno < 64 ? 1UL << errno : throw new ArgumentOutOfRangeException(nameof(errnos), errno, "an errno below 64");
        if (_first is null)
            _first = (mask, target);
        else if (_second is null)
            _second = (mask, target);
        else
            throw new InvalidOperationException($"step {Index} has two error targets already");
        return this;
    }

    public override string ToString()
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"{Index,4}  {Call}({string.Join(", ", Arguments)})");
        if (ResultOf is { } other)
            text.Append(CultureInfo.InvariantCulture, $" = ${other.Index}");
        if (ResultIn is { } place)
            text.Append(CultureInfo.InvariantCulture, $" -> {place.Memory}+{place.Offset}");
        foreach (var (mask, target) in new[] { First, Second }.Where(t => t.Mask != 0))
            text.Append(CultureInfo.InvariantCulture, $"  {Errnos(mask)}->{target}");
        if (Next is { } next)
            text.Append(CultureInfo.InvariantCulture, $"  ok->{next}");
        if (NextIfZero is { } zero)
            text.Append(CultureInfo.InvariantCulture, $"  0->{zero}");
        return Field.Length == 0 ? text.ToString() : text.Append("  # ").Append(Field).ToString();
    }

    private static string Errnos(ulong mask) =>
        string.Join(",", Enumerable.Range(0, 64).Where(e => (mask & (1UL << e)) != 0).Select(Errno.Name));
}
