using System.Text;
using Spectre.Console;

namespace HotStuff.CommandLine;

/// <summary>Enforces a minimum width, because Spectre.Console hangs at width 1.</summary>
internal sealed class TerminalOutput(IAnsiConsoleOutput output) : IAnsiConsoleOutput
{
    private const int LeastWidth = 40;

    /// <inheritdoc/>
    public TextWriter Writer => output.Writer;

    /// <inheritdoc/>
    public bool IsTerminal => output.IsTerminal;

    /// <inheritdoc/>
    public int Width => Math.Max(LeastWidth, output.Width);

    /// <inheritdoc/>
    public int Height => output.Height;

    /// <inheritdoc/>
    public void SetEncoding(Encoding encoding) => output.SetEncoding(encoding);
}
