using HotStuff.Operator;

namespace HotStuff.CommandLine;

/// <summary>Reads operator commands from a terminal, file or pipe.</summary>
internal static class OperatorPrompt
{
    private static readonly string[] OwnWords = ["help", "exit"];

    /// <summary>Prompts until <c>exit</c> or Ctrl-D.</summary>
    public static async Task<int> AskAsync(OperatorSession session, CancellationToken cancellationToken)
    {
        var client = await session.ConnectAsync(cancellationToken);
        Console.Out.WriteLine(
            $"{client.Name}{(client.Chain is { } chain ? $" of chain {chain}" : "")}. "
            + "Tab completes, help lists the commands, Ctrl-C stops a tail, exit quits.");
        var prompt = $"{client.Name} {session.Endpoint}> ";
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
    public static async Task<int> ReadAsync(OperatorSession session, TextReader lines, CancellationToken cancellationToken)
    {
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
        try
        {
            if (session.NeedsConfirmation(words))
                words = await session.ConfirmAsync(words, keyboard, cancellationToken);
            var running = session.RunAsync(words, end.Token);
            var ending = keyboard.WaitForEndAsync(end.Token);
            await Task.WhenAny(running, ending);
            await end.CancelAsync();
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
