using System.Text.Json;
using HotStuff.Operator;

namespace HotStuff.CommandLine;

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
