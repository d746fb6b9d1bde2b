using System.Runtime.CompilerServices;
using System.Text;

namespace HotStuff.Testing;

/// <summary>Runs command lines in this process. Tests run in parallel, so each gets only the output of its own command line.</summary>
internal static class InProcess
{
    private static readonly AsyncLocal<StringWriter?> Output = new();
    private static readonly AsyncLocal<StringWriter?> Errors = new();

    /// <summary>Runs the program's command line to completion.</summary>
    public static Task<ProcessResult> RunAsync(params string[] arguments) => RunAsync(Host.Program.CommandLine, arguments);

    /// <inheritdoc cref="RunAsync(string[])"/>
    public static async Task<ProcessResult> RunAsync(HostCommandLine commandLine, params string[] arguments)
    {
        var (output, errors) = (new StringWriter(), new StringWriter());
        (Output.Value, Errors.Value) = (output, errors);
        return new ProcessResult(await commandLine.RunAsync(arguments), output.ToString(), errors.ToString());
    }

    // Terminal keeps the writer that it finds first, so this must precede every test.
    [ModuleInitializer]
    internal static void CaptureConsole()
    {
        Console.SetOut(new CapturedText(Output, Console.Out));
        Console.SetError(new CapturedText(Errors, Console.Error));
        Terminal.OpenRawOutput = () => new CapturedBytes();
        Terminal.OpenOutputPipe = () => null;
    }

    private sealed class CapturedText(AsyncLocal<StringWriter?> own, TextWriter others) : TextWriter
    {
        public override Encoding Encoding => Encoding.Default;

        public override void Write(char value) => (own.Value ?? others).Write(value);
    }

    private sealed class CapturedBytes : MemoryStream
    {
        protected override void Dispose(bool disposing)
        {
            Console.Out.Write(Encoding.UTF8.GetString(ToArray()));
            base.Dispose(disposing);
        }
    }
}
