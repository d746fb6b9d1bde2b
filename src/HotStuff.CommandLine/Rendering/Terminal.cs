using System.Text;
using Spectre.Console;

namespace HotStuff.CommandLine;

/// <summary>Console output. Uses colours and live displays only on terminals, and honours NO_COLOR.</summary>
internal static class Terminal
{
    private const int PlainWidth = 160;

    private static readonly Lazy<IAnsiConsole> Styled = new(Create);
    private static volatile bool _isRedrawn;

    public static IAnsiConsole Output => Styled.Value;

    /// <summary>Opens standard output for bytes. It can be replaced, because <see cref="Console.SetOut"/> redirects only text.</summary>
    public static Func<Stream> OpenRawOutput { get; set; } = Console.OpenStandardOutput;

    /// <summary>Opens redirected standard output so that a closed pipe is noticed; null for a terminal. It can be replaced too.</summary>
    public static Func<Pipe?> OpenOutputPipe { get; set; } = () => Console.IsOutputRedirected ? Pipe.Open("-", FileAccess.Write) : null;

    /// <summary>Whether lines can be redrawn.</summary>
    public static bool IsLive => Output.Profile.Capabilities.Interactive && Output.Profile.Capabilities.Ansi && !Console.IsOutputRedirected;

    /// <summary>Writes a line verbatim, without markup.</summary>
    public static void Line(string text)
    {
        // Outside live displays, write directly: wrapping would break copied commands and paths.
        if (_isRedrawn)
            Output.WriteLine(text);
        else
            Console.Out.WriteLine(text);
    }

    public static void Lines(IEnumerable<string> lines)
    {
        foreach (var line in lines)
            Line(line);
    }

    /// <summary>Writes a line of progress to standard error, if that is a terminal. Scripts expect only problems there.</summary>
    public static void Progress(string line)
    {
        if (!Console.IsErrorRedirected)
            Console.Error.WriteLine(line);
    }

    /// <summary>Runs a live display. Output of <see cref="Line"/> appears above it.</summary>
    public static async Task RedrawAsync(Func<IAnsiConsole, Task> display)
    {
        _isRedrawn = true;
        try
        {
            await display(Output);
        }
        finally
        {
            _isRedrawn = false;
        }
    }

    private static IAnsiConsole Create()
    {
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new TerminalOutput(new AnsiConsoleOutput(Console.Out)) });
        // Files and pipes need no wrapping at 80 columns.
        if (Console.IsOutputRedirected)
            console.Profile.Width = PlainWidth;
        return console;
    }
}

/// <summary>Enforces a minimum width, because Spectre.Console hangs at width 1.</summary>
internal sealed class TerminalOutput(IAnsiConsoleOutput output) : IAnsiConsoleOutput
{
    private const int MinWidth = 40;

    public TextWriter Writer => output.Writer;

    public bool IsTerminal => output.IsTerminal;

    public int Width => Math.Max(MinWidth, output.Width);

    public int Height => output.Height;

    public void SetEncoding(Encoding encoding) => output.SetEncoding(encoding);
}
