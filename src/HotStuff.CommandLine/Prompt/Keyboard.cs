namespace HotStuff.CommandLine;

/// <summary>Cancellable terminal input, including Ctrl-C.</summary>
internal sealed class Keyboard : IDisposable
{
    private Task<ConsoleKeyInfo>? _pending;

    public Keyboard() => Console.TreatControlCAsInput = true;

    public async Task<ConsoleKeyInfo> NextAsync(CancellationToken cancellationToken)
    {
        // A console read cannot be cancelled, so the next caller inherits it.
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
