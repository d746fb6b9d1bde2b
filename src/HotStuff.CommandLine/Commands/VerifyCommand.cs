using System.Buffers.Binary;
using System.CommandLine;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff verify</c>: verifies a receipt or a proof of a value, using only the genesis file.</summary>
internal sealed class VerifyCommand : HostCommand
{
    private const int MaxShown = 1000;

    private readonly Argument<string> _file = new("FILE") { Description = "A file written by kv --receipt or --proof" };
    private readonly Option<string> _directory = CommonOptions.Directory();
    private readonly Option<string?> _genesis = CommonOptions.Genesis("The genesis file of the chain, instead of --dir");

    public VerifyCommand()
        : base("verify", "Verifies a receipt or a proof of a value offline, using only the genesis file, and prints what it certifies.")
    {
        Arguments.Add(_file);
        Add(_directory, _genesis);
    }

    public override IReadOnlyList<string> Examples => ["hotstuff verify receipt.json --genesis genesis.json"];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var file = arguments.GetRequiredValue(_file);
        // Read only once, because the file may be a pipe.
        var content = ConfigurationFile.Read(file, ProofFile.MaxBytes);
        var isValue = ProofFile.WhatIn(file, content) == StateProofFile.Proves;
        var genesis = CommonOptions.FindGenesis(arguments.GetValue(_genesis), arguments.GetRequiredValue(_directory));
        if (isValue)
            Print(genesis, new StateProof(StateProofFile.Decode(file, content)).Verify(genesis, out var why) ?? throw Nothing(file, why));
        else
            Print(genesis, new Receipt(ReceiptFile.Decode(file, content)).Verify(genesis, out var why) ?? throw Nothing(file, why));
        return Task.FromResult(ExitCode.Ok);
    }

    private static ProblemException Nothing(string file, string problem) => new($"{file} proves nothing: {problem}");

    private static void Print(Genesis genesis, ProvenCommand proven)
    {
        Console.WriteLine("proven: the replicas executed this command");
        Print("chain", $"{genesis.Chain} ({genesis.ChainId})");
        Print("height", $"{proven.Height.Number}");
        Print("command", Shown(proven.Command, KeyValueWords.OfCommand(proven.Command.Span)));
        Print("result", Shown(proven.Result, KeyValueWords.OfResult(proven.Result)));
        Print("client", $"{proven.Client}, command {proven.Sequence}");
        Print("signed by", SignersOf(proven.Signers, proven.Epoch));
    }

    private static void Print(Genesis genesis, ProvenValue proven)
    {
        Console.WriteLine(proven.Value is null ? "proven: the key had no value" : "proven: the key had this value");
        Print("chain", $"{genesis.Chain} ({genesis.ChainId})");
        Print("height", $"{proven.Height.Number}");
        Print("key", Shown(proven.Key, null));
        if (proven.Value is { } value)
            Print("value", Shown(value, null));
        Print("signed by", SignersOf(proven.Signers, proven.Epoch));
    }

    private static void Print(string what, string text) => Console.WriteLine($"  {what,-11}{text}");

    private static string SignersOf(IReadOnlyList<ReplicaId> signers, Epoch epoch) =>
        $"{string.Join(", ", signers)}: f+1 of the replicas of epoch {epoch.Number}";

    private static string Shown(ReadOnlyMemory<byte> bytes, string? words)
    {
        var text = words ?? (bytes.IsEmpty ? "(no bytes)" : Printable.Of(bytes.Span));
        return text.Length <= MaxShown ? text : $"{text[..MaxShown]}... ({bytes.Length} bytes)";
    }
}

/// <summary>Formats key-value commands and results in <c>hotstuff kv</c> syntax; null if they do not parse.</summary>
/// <remarks>Another state machine's bytes may parse by accident.</remarks>
internal static class KeyValueWords
{
    /// <summary>See <see cref="KeyValueCommand"/> for the encoding.</summary>
    public static string? OfCommand(ReadOnlySpan<byte> command)
    {
        if (command.Length < 2)
            return null;
        var arguments = command[1..];
        return (KeyValueOperation)command[0] switch
        {
            KeyValueOperation.Get => $"get {Printable.Of(arguments)}",
            KeyValueOperation.Put => KeyValueFields.TryRead(ref arguments, out var key)
                ? $"put {Printable.Of(key)} {Printable.Of(arguments)}" : null,
            KeyValueOperation.Delete => $"delete {Printable.Of(arguments)}",
            KeyValueOperation.CompareAndSwap => OfSwap(arguments),
            KeyValueOperation.Increment when arguments.Length > 8 =>
                $"incr {Printable.Of(arguments[8..])} {BinaryPrimitives.ReadInt64BigEndian(arguments)}",
            KeyValueOperation.Scan when arguments.Length > 4 => "scan",
            _ => null,
        };
    }

    public static string? OfResult(ReadOnlyMemory<byte> result) => KeyValueResult.TryRead(result) switch
    {
        { Status: KeyValueStatus.Value, Value: var value } => $"value {Printable.Of(value.Span)}",
        { Status: KeyValueStatus.Mismatch, Value: var value } => $"mismatch: the value is {Printable.Of(value.Span)}",
        { Status: KeyValueStatus.Entries, Entries: var entries } =>
            string.Join(", ", entries.Select(entry => $"{Printable.Of(entry.Key.Span)} = {Printable.Of(entry.Value.Span)}")),
        { Status: KeyValueStatus.Ok } => "ok",
        { Status: KeyValueStatus.NotFound } => "the key has no value",
        { Status: var status } => status.ToString(),
        null => null,
    };

    private static string? OfSwap(ReadOnlySpan<byte> arguments)
    {
        var expects = arguments[0] == 1;
        var rest = arguments[1..];
        ReadOnlySpan<byte> expected = [];
        if (arguments[0] > 1
            || !KeyValueFields.TryRead(ref rest, out var key)
            || (expects && !KeyValueFields.TryRead(ref rest, out expected)))
            return null;
        return expects
            ? $"cas {Printable.Of(key)} {Printable.Of(expected)} {Printable.Of(rest)}"
            : $"put {Printable.Of(key)} {Printable.Of(rest)}, if it has no value";
    }
}
