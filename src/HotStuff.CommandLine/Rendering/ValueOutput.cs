namespace HotStuff.CommandLine;

/// <summary>Keys and values on standard output: unchanged bytes in a file or a pipe, printable text on a terminal.</summary>
internal sealed class ValueOutput(bool isHex) : IDisposable
{
    private readonly Stream _output = Console.OpenStandardOutput();
    private readonly bool _isTerminal = !Console.IsOutputRedirected;

    public void Value(ReadOnlySpan<byte> value) => Line(Shown(value, keepsLines: true));

    public void Entry(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        Line([.. Shown(key, keepsLines: false), (byte)'\t', .. Shown(value, keepsLines: false)]);

    public void Line(ReadOnlySpan<byte> bytes) => _output.Write([.. bytes, .. Console.Out.Encoding.GetBytes(Environment.NewLine)]);

    /// <inheritdoc/>
    public void Dispose() => _output.Dispose();

    private ReadOnlySpan<byte> Shown(ReadOnlySpan<byte> bytes, bool keepsLines) =>
        isHex ? Console.Out.Encoding.GetBytes(Convert.ToHexStringLower(bytes))
        : _isTerminal ? Console.Out.Encoding.GetBytes(Printable.Of(bytes, keepsLines))
        : bytes;
}
