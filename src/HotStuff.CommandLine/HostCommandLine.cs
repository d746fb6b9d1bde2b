using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.Runtime.InteropServices;
using System.Text.Unicode;
using HotStuff.Hosting;

namespace HotStuff.CommandLine;

/// <summary>Runs the command line, and maps errors to one line and an exit code.</summary>
internal sealed class HostCommandLine(IReadOnlyList<CommandEntry> commands)
{
    private const string RawArguments = "/proc/self/cmdline";

    public RootCommand Create() => Create(commands);

    public ParseResult Parse(string[] arguments)
    {
        var asked = commands.Where(command => arguments is [var first, ..] && command.Name == first).ToArray();
        // The arguments of kv are users' data, which must never name a file or be split into options.
        var configuration = arguments is ["kv", ..]
            ? new ParserConfiguration { ResponseFileTokenReplacer = null, EnablePosixBundling = false }
            : new ParserConfiguration { ResponseFileTokenReplacer = ArgumentFile.TryRead };
        return Create(asked.Length > 0 ? asked : commands).Parse(arguments, configuration);
    }

    public async Task<int> RunAsync(string[] arguments)
    {
        if (FindInvalidText(arguments) is { } unreadable)
            return Fail(
                $"'{unreadable}' is not UTF-8; for binary keys and values, use kv --hex", ExitCode.BadUsage);
        var parsed = Parse(arguments.Length == 0 ? ["--help"] : arguments);
        if (parsed.Action is ParseErrorAction)
            return Fail(Problem(parsed, arguments), ExitCode.BadUsage);

        using var interruption = new Interruption(isService: parsed.CommandResult.Command is NodeCommand or SignerCommand or SeedCommand);
        try
        {
            return await parsed.InvokeAsync(
                new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null },
                interruption.Token);
        }
        catch (OperationCanceledException) when (interruption.Token.IsCancellationRequested)
        {
            return Fail("interrupted", ExitCode.Failed);
        }
        catch (Exception problem) when (Ending.Of(problem) is { } ending)
        {
            return Fail(ending.Reason, ending.ExitCode);
        }
    }

    private static RootCommand Create(IReadOnlyList<CommandEntry> entries)
    {
        var root = new RootCommand("HotStuff.Akka: Byzantine fault tolerant state machine replication, with a built-in key-value store.");
        foreach (var entry in entries)
            root.Subcommands.Add(entry.Create());
        foreach (var option in root.Options.OfType<HelpOption>())
        {
            option.Action = new GroupedHelp(entries);
            // A word that begins with a slash is a key or a path.
            option.Aliases.Remove("/h");
            option.Aliases.Remove("/?");
        }

        return root;
    }

    /// <summary>
    /// The first argument with invalid UTF-8, or null. .NET replaces invalid bytes with U+FFFD, so distinct keys or paths would collide.
    /// The raw arguments show whether the user typed U+FFFD itself.
    /// </summary>
    private static string? FindInvalidText(string[] arguments) =>
        Array.Find(arguments, argument => argument.Contains('\uFFFD', StringComparison.Ordinal)) is { } replaced
        && File.Exists(RawArguments) && !Utf8.IsValid(File.ReadAllBytes(RawArguments))
            ? replaced
            : null;

    // Report an unknown word first: a typo is more informative than the errors that it causes.
    private static string Problem(ParseResult parsed, string[] arguments)
    {
        if (parsed.UnmatchedTokens.Count == 0)
            return parsed.Errors[0].Message;
        var (word, command) = (parsed.UnmatchedTokens[0], parsed.CommandResult.Command.Name);
        if (parsed.CommandResult.Command is RootCommand root && OperatingCommands.Others.Contains(word)
            && root.Subcommands.All(other => other.Name != word))
            return $"this build has no '{word}': use the .NET tool, or an image built with --build-arg LABORATORY=true";
        return arguments.SkipWhile(argument => argument != "--").Skip(1).Contains(word, StringComparer.Ordinal)
            ? $"'{word}' is one argument too many for '{command}': everything after -- is an argument, so put options before it"
            : $"'{word}' is not a command or option of '{command}'; --help lists them";
    }

    private static int Fail(string line, int exitCode)
    {
        Console.Error.WriteLine($"hotstuff: {Printable.Of(line.ReplaceLineEndings(" "))}");
        return exitCode;
    }
}

/// <summary>
/// Turns the first SIGINT, SIGTERM or SIGHUP into a cancellation, so that commands can clean up. A second SIGINT or SIGTERM terminates the
/// process immediately; its children notice the closed parent pipe. A service without a terminal ignores SIGHUP.
/// </summary>
internal sealed class Interruption : IDisposable
{
    private readonly CancellationTokenSource _source = new();
    private readonly PosixSignalRegistration[] _registrations;
    private readonly WindowsStopEvent? _stopEvent;

    public Interruption(bool isService)
    {
        _registrations =
        [
            PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal),
            (isService ? Hangup.IgnoreWithoutTerminal() : null) ?? PosixSignalRegistration.Create(PosixSignal.SIGHUP, OnSignal),
        ];
        if (OperatingSystem.IsWindows())
            _stopEvent = new WindowsStopEvent(_source.Cancel);
    }

    /// <summary>The log line of a service that stops. It names the signal, if the process has received one.</summary>
    public static string StopLine { get; private set; } = "stopping";

    public CancellationToken Token => _source.Token;

    public void Dispose()
    {
        foreach (var registration in _registrations)
            registration.Dispose();
        _stopEvent?.Dispose();
        _source.Dispose();
    }

    private void OnSignal(PosixSignalContext context)
    {
        if (_source.IsCancellationRequested)
        {
            // A second signal terminates the process, except for SIGHUP, which arrives twice: from the kernel and from the shell.
            context.Cancel = context.Signal == PosixSignal.SIGHUP;
            return;
        }

        context.Cancel = true;
        StopLine = $"stopping on {context.Signal}";
        // Cancel off the signal thread, because cancellation callbacks could wait for another signal.
        ThreadPool.QueueUserWorkItem(static source => source.Cancel(), _source, preferLocal: false);
    }
}
