using System.Text;

namespace HotStuff.StateMachine;

/// <summary>A state machine that can describe its commands and failures to developers.</summary>
internal interface IExplainedMachine
{
    /// <summary>The last exception that became an error result.</summary>
    Exception? LastFailure { get; }

    /// <summary>Null if the requests have no names.</summary>
    IRequestLabels? Labels => null;

    /// <summary>Why the state machine must not start: it holds state or settings that replicas would not share. Null if it may.</summary>
    string? WhyNotReplicated => null;

    /// <summary>Throws, once, the last exception at the start of a version. Replicas only log it, but a test must fail.</summary>
    void ThrowIfMigrationFailed(int sinceVersion = 1)
    {
    }

    string Describe(ReadOnlySpan<byte> command);

    string DescribeResult(ReadOnlySpan<byte> command, ReadOnlySpan<byte> result);
}

/// <summary>Formats commands, results and entries as one line of text, for any state machine.</summary>
internal static class Explanations
{
    private const int MaxLength = 400;

    /// <exception cref="InvalidOperationException">See <see cref="IExplainedMachine.WhyNotReplicated"/>.</exception>
    public static void RequireReplicated(IStateMachine machine)
    {
        if (machine is IExplainedMachine { WhyNotReplicated: { } problem })
            throw new InvalidOperationException($"{problem}.");
    }

    public static string OfCommand(IStateMachine machine, ReadOnlySpan<byte> command) =>
        machine is IExplainedMachine explained ? Line(explained.Describe(command)) : Of(command);

    public static string OfResult(IStateMachine machine, ReadOnlySpan<byte> command, ReadOnlySpan<byte> result) =>
        machine is IExplainedMachine explained ? Line(explained.DescribeResult(command, result)) : Of(result);

    /// <summary>Shows printable ASCII unchanged, and other bytes as \xNN.</summary>
    public static string Of(ReadOnlySpan<byte> bytes) => bytes.IsEmpty
        ? "nothing"
        : Line(string.Concat(bytes[..Math.Min(bytes.Length, MaxLength + 1)].ToArray()
            .Select(one => one is >= (byte)' ' and <= (byte)'~' ? $"{(char)one}" : $"\\x{one:x2}")));

    private static string Line(string text) =>
        string.Concat(text.EnumerateRunes().Take(MaxLength).Select(letter => Rune.IsControl(letter) ? new Rune(' ') : letter))
        + (text.Length > MaxLength ? "..." : "");
}
