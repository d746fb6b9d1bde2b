using System.Text.Json;
using HotStuff.Operator;

namespace HotStuff.CommandLine;

/// <summary>Reads operator commands from a terminal, file or pipe.</summary>
internal static class OperatorPrompt
{
    private static readonly string[] OwnWords = ["help", "exit"];

    /// <summary>Prompts until <c>exit</c> or Ctrl-D.</summary>
    public static async Task<int> AskAsync(CommandEndpoint endpoint, bool asJson, CancellationToken cancellationToken)
    {
        await using var session = new OperatorSession(endpoint, Console.Out, asJson);
        var client = await session.ConnectAsync(cancellationToken);
        Console.Out.WriteLine(
            $"{client.Name}{(client.Chain is { } chain ? $" of chain {chain}" : "")}. "
            + "Tab completes, help lists the commands, Ctrl-C stops a tail, exit quits.");
        var prompt = $"{client.Name} {endpoint}> ";
        using var keyboard = new Keyboard();
        var editor = new LineEditor(
            keyboard.NextAsync,
            Console.Out,
            () => Console.WindowWidth,
            line => CommandWords.Completions(OperatorPalettes.Catalog, line, OwnWords));
        while (await editor.ReadLineAsync(prompt, cancellationToken) is { } line)
        {
            var words = CommandWords.Split(line);
            if (words is ["exit" or "quit"])
                break;
            if (words.Count > 0)
                await RunAsync(session, words, keyboard, cancellationToken);
        }

        return ExitCode.Ok;
    }

    /// <summary>Runs a script, skipping blank lines and # comments. Returns the highest exit code.</summary>
    public static async Task<int> ReadAsync(CommandEndpoint endpoint, bool asJson, TextReader lines, CancellationToken cancellationToken)
    {
        await using var session = new OperatorSession(endpoint, Console.Out, asJson);
        var worst = ExitCode.Ok;
        while (await lines.ReadLineAsync(cancellationToken) is { } line)
        {
            var words = CommandWords.Split(line);
            if (words is ["exit" or "quit"])
                break;
            if (words.Count == 0 || words[0].StartsWith('#'))
                continue;
            try
            {
                await session.RunAsync(words, cancellationToken);
            }
            catch (CommandProblemException problem)
            {
                Console.Error.WriteLine($"hotstuff: {problem.Message}");
                worst = Math.Max(worst, problem.IsUsage ? ExitCode.BadUsage : ExitCode.Failed);
            }
        }

        return worst;
    }

    /// <summary>Ctrl-C, q or Escape cancels the command.</summary>
    private static async Task RunAsync(
        OperatorSession session, IReadOnlyList<string> words, Keyboard keyboard, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = session.RunAsync(words, end.Token);
        var ending = keyboard.WaitForEndAsync(end.Token);
        await Task.WhenAny(running, ending);
        await end.CancelAsync();
        try
        {
            await running;
        }
        catch (Exception problem) when (problem is CommandProblemException or CommandConnectionException)
        {
            Console.Out.WriteLine(problem.Message);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            Console.Out.WriteLine("canceled");
        }
    }
}

/// <summary>Cancellable terminal input, including Ctrl-C.</summary>
internal sealed class Keyboard : IDisposable
{
    private Task<ConsoleKeyInfo>? _pending;

    public Keyboard() => Console.TreatControlCAsInput = true;

    public async Task<ConsoleKeyInfo> NextAsync(CancellationToken cancellationToken)
    {
        // A console read cannot be cancelled, so the next caller takes over the pending read.
        _pending ??= Task.Run(() => Console.ReadKey(intercept: true), CancellationToken.None);
        var key = await _pending.WaitAsync(cancellationToken);
        _pending = null;
        return key;
    }

    public async Task WaitForEndAsync(CancellationToken cancellationToken)
    {
        while (await NextAsync(cancellationToken) is var key
            && key.Key is not (ConsoleKey.Escape or ConsoleKey.Q)
            && !(key.Key == ConsoleKey.C && key.Modifiers.HasFlag(ConsoleModifiers.Control)))
        {
            // Discards type-ahead.
        }
    }

    public void Dispose() => Console.TreatControlCAsInput = false;
}

/// <summary>Sends commands to one node and prints the responses. Connects and reconnects on demand.</summary>
internal sealed class OperatorSession(CommandEndpoint endpoint, TextWriter output, bool asJson) : IAsyncDisposable
{
    private static readonly JsonSerializerOptions Indented = new()
    {
        WriteIndented = true,
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private CommandClient? _client;

    /// <exception cref="CommandConnectionException">Connecting failed.</exception>
    public async Task<CommandClient> ConnectAsync(CancellationToken cancellationToken)
    {
        if (_client is { IsOpen: true })
            return _client;
        await DisposeAsync();
        return _client = await CommandClient.ConnectAsync(endpoint, cancellationToken);
    }

    /// <summary>Runs a non-empty command, or shows help.</summary>
    /// <exception cref="CommandProblemException">The command failed.</exception>
    /// <exception cref="CommandConnectionException">The connection failed.</exception>
    public async Task RunAsync(IReadOnlyList<string> words, CancellationToken cancellationToken)
    {
        if (words[0] == "help")
        {
            foreach (var line in CommandWords.Help(OperatorPalettes.Catalog, words.ElementAtOrDefault(1)))
                output.WriteLine(line);
            return;
        }

        var isStream = false;
        try
        {
            var client = await ConnectAsync(cancellationToken);
            var result = await client.RunAsync(
                words,
                line =>
                {
                    isStream = true;
                    output.WriteLine(asJson ? JsonSerializer.Serialize(line, Indented) : Shown(line));
                },
                cancellationToken);
            if (result is not null)
                Write(result);
        }
        catch (OperationCanceledException) when (isStream)
        {
            // Cancellation is the normal end of a stream.
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_client is { } client)
            await client.DisposeAsync();
        _client = null;
    }

    private void Write(CommandResult result)
    {
        if (asJson)
        {
            output.WriteLine(result.Data.ToJsonString(Indented));
            return;
        }

        foreach (var line in ResultText.Lines(result))
            output.WriteLine(Shown(line));
    }

    // The line may contain untrusted names and versions.
    private static string Shown(string line) => Console.IsOutputRedirected ? line : Printable.Of(line);
}
