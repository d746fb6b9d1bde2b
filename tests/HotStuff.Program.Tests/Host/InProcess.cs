using System.Text;

namespace HotStuff.Host.Tests;

/// <summary>Runs command lines in this process: one that is rejected before it does anything needs no process of its own.</summary>
internal static class InProcess
{
    private static readonly AsyncLocal<StringWriter?> Errors = new();

    static InProcess() => Console.SetError(new ErrorWriter(Console.Error));

    /// <summary>Runs the program's command line to completion. The result contains its standard error.</summary>
    public static Task<ProcessResult> RunAsync(params string[] arguments) => RunAsync(Program.CommandLine, arguments);

    /// <inheritdoc cref="RunAsync(string[])"/>
    public static async Task<ProcessResult> RunAsync(HostCommandLine commandLine, params string[] arguments)
    {
        var errors = new StringWriter();
        Errors.Value = errors;
        return new ProcessResult(await commandLine.RunAsync(arguments), Output: "", errors.ToString());
    }

    /// <summary>Tests run in parallel, so each gets only the output of its own command line.</summary>
    private sealed class ErrorWriter(TextWriter others) : TextWriter
    {
        public override Encoding Encoding => others.Encoding;

        public override void Write(char value) => (Errors.Value ?? others).Write(value);
    }
}
