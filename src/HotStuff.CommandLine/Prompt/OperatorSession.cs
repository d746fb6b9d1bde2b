using System.Text.Json;
using HotStuff.Consensus;
using HotStuff.Operator;

namespace HotStuff.CommandLine;

/// <summary>Sends commands to one node and prints the responses. Connects and reconnects on demand.</summary>
internal sealed class OperatorSession(CommandEndpoint endpoint, TextWriter output, bool asJson) : IAsyncDisposable
{
    private static readonly JsonSerializerOptions Indented = new(StateMachine.Shown.Compact) { WriteIndented = true };

    private CommandClient? _client;

    public CommandEndpoint Endpoint => endpoint;

    /// <summary>The chain, and optionally its replica, that must answer at the endpoint; null accepts any node.</summary>
    public (ReplicaId? Replica, ChainId Chain)? Expected { get; init; }

    /// <summary>Whether the node may sign an epoch only with a digest, or after a person has confirmed it.</summary>
    public bool Asks { get; init; }

    /// <summary>Prints a result as text, or its data as JSON.</summary>
    public static void Write(TextWriter output, CommandResult result, bool asJson)
    {
        foreach (var line in asJson ? result.Data.ToJsonString(Indented).Split(Environment.NewLine) : ResultText.Lines(result))
            output.WriteLine(Shown(line));
    }

    /// <exception cref="CommandConnectionException">Connecting failed.</exception>
    /// <exception cref="CommandProblemException">Another node than the expected one answers.</exception>
    public async Task<CommandClient> ConnectAsync(CancellationToken cancellationToken)
    {
        if (_client is { IsOpen: true })
            return _client;
        await DisposeAsync();
        var client = await CommandClient.ConnectAsync(endpoint, cancellationToken);
        if (Expected is not { } expected || IsExpected(client, expected.Replica, expected.Chain))
            return _client = client;
        await client.DisposeAsync();
        throw CommandProblemException.Usage(
            $"the node at {endpoint} is not {expected.Replica?.ToString() ?? "a node"} of the folder's chain; "
            + "another cluster may be using its ports");
    }

    /// <summary>Whether a command would sign an epoch that the person at the terminal has not reviewed.</summary>
    /// <exception cref="CommandProblemException">The command has invalid arguments.</exception>
    public bool NeedsConfirmation(IReadOnlyList<string> words) => Confirmation.IsPossible && IsUnconfirmed(words);

    /// <summary>Shows the node's review of the epoch and asks. Returns the command with the digest of what was shown.</summary>
    /// <exception cref="CommandProblemException">The review failed, or the answer was not yes.</exception>
    public async Task<IReadOnlyList<string>> ConfirmAsync(
        IReadOnlyList<string> words, Keyboard keyboard, CancellationToken cancellationToken)
    {
        var client = await ConnectAsync(cancellationToken);
        var file = OperatorPalettes.Catalog.Find(words).Arguments.Operand!;
        var review = await client.RunAsync(["epoch", "review", file], _ => { }, cancellationToken);
        string[] lines = review is null ? [] : [.. ResultText.Lines(review)];
        if (lines is not [var headline, ..])
            throw new CommandProblemException("the node sent no review, so nothing was signed");
        foreach (var line in lines)
            output.WriteLine(Shown(line));
        return await Confirmation.AskAsync(keyboard, cancellationToken)
            ? [.. words, EpochPalette.Reviewed.LongName, headline.Split(' ')[^1]]
            : throw new CommandProblemException("nothing was signed");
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

        CheckSyntax(words);
        if (IsUnconfirmed(words))
            throw new CommandProblemException(Confirmation.Missing);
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
                Write(output, result, asJson);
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

    private bool IsUnconfirmed(IReadOnlyList<string> words) =>
        Asks && words is ["epoch", "approve", ..] && !OperatorPalettes.Catalog.Find(words).Arguments.Has(EpochPalette.Reviewed);

    /// <summary>
    /// Rejects unknown options before connecting: one may have been meant to select another node. Only the node can check the commands of
    /// a palette that its program has added.
    /// </summary>
    private static void CheckSyntax(IReadOnlyList<string> words)
    {
        if (words[0].StartsWith('-'))
            throw CommandProblemException.Usage($"'{words[0]}' is not an option of 'pbm'; --help lists them");
        if (OperatorPalettes.All.Any(palette => palette.Name == words[0]))
            _ = OperatorPalettes.Catalog.Find(words);
    }

    // Local clusters share their default name and ports, so only the chain id tells them apart.
    private static bool IsExpected(CommandClient client, ReplicaId? replica, ChainId chain) =>
        (replica is null || client.Name == replica.ToString()) && client.ChainId == chain.Hash.ToString();

    // The line may contain untrusted names and versions.
    private static string Shown(string line) => Console.IsOutputRedirected ? line : Printable.Of(line);
}
