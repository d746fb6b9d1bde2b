using System.CommandLine;
using System.Globalization;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff verify</c>: verifies a receipt or a proof of a value offline.</summary>
internal sealed class VerifyCommand : HostCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "A receipt, or a file written by kv --proof" };
    private readonly Option<string?> _directory = CommonOptions.Directory();
    private readonly Option<string?> _genesis = CommonOptions.Genesis("The genesis file of the chain, instead of --dir");
    private readonly Option<string?> _machine = NewOption.OptionalChoice(
        "--state-machine",
        "The kind of state machine, if the chain does not name it; by default the one that the receipt's bytes fit",
        "KIND",
        ReceiptWords.KeyValue,
        ReceiptWords.Typed,
        ReceiptWords.Other);

    public VerifyCommand()
        : base("verify", "Verifies a receipt or a proof offline, by the genesis file and remembered epochs, and prints what it certifies.")
    {
        Arguments.Add(_file);
        Add(_directory, _genesis, _machine);
    }

    public override IReadOnlyList<string> Examples => ["hotstuff verify receipt.json --genesis genesis.json"];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var file = arguments.GetRequiredValue(_file);
        // Read only once, because the file may be a pipe.
        var content = ConfigurationFile.Read(file, ProofFile.MaxBytes);
        var isValue = ProofFile.WhatIn(file, content) == StateProofFile.Proves;
        var genesis = CommonOptions.FindGenesis(arguments.GetValue(_genesis), arguments.GetValue(_directory));
        if (isValue)
        {
            var proof = new StateProof(StateProofFile.Decode(file, content));
            var proven = proof.Verify(genesis, out var why) ?? throw Nothing(file, why);
            RememberedEpochs.Confirm(file, genesis, later => proof.Verify(later, out var problem) is null ? problem : null);
            Print(genesis, proven);
        }
        else
        {
            var proven = new Receipt(ReceiptFile.Decode(file, content)).Verify(genesis, out var why) ?? throw Nothing(file, why);
            RememberedEpochs.Confirm(file, genesis, later => proven.Receipt.Verify(later, out var problem) is null ? problem : null);
            Print(genesis, proven, arguments.GetValue(_machine));
        }

        return Task.FromResult(ExitCode.Ok);
    }

    private static ProblemException Nothing(string file, string problem) => new($"{file} proves nothing: {problem}");

    private static void Print(Genesis genesis, ProvenCommand proven, string? machine)
    {
        var latest = LatestEpoch(genesis, proven.Epoch, proven.Receipt.Content.Handovers);
        var words = ReceiptWords.Of(proven.Command, proven.Result, machine, latest.Limits.StateMachine);
        Console.WriteLine("proven: the replicas executed this command");
        Print("chain", $"{genesis.Chain} ({genesis.ChainId})");
        Print("height", $"{proven.Height.Number}");
        if (proven.Time is { } time)
            Print("time", time.ToString(ReceiptFile.TimeFormat, CultureInfo.InvariantCulture));
        if (proven.Member is { } member)
            Print("member", $"{member.Name} ({member.Id})");
        foreach (var (what, text) in words)
            Print(what, text);
        Print("session", proven.Client.ToHex());
        Print("client", $"{proven.Client}, command {proven.Sequence}");
        var many = proven.SignedIn.Limits.Format.HasLastingReceipts ? "a quorum" : "f+1";
        Print("signed by", SignersOf(genesis.NamesIn(latest), proven.Signers, proven.Epoch, many));
    }

    private static void Print(Genesis genesis, ProvenValue proven)
    {
        Console.WriteLine(proven.Value is null ? "proven: the key had no value" : "proven: the key had this value");
        Print("chain", $"{genesis.Chain} ({genesis.ChainId})");
        Print("height", $"{proven.Height.Number}");
        Print("key", Exact.Word(proven.Key.Span));
        if (proven.Value is { } value)
            Print("value", Exact.Word(value.Span));
        var latest = LatestEpoch(genesis, proven.Epoch, proven.Proof.Content.Handovers);
        Print("signed by", SignersOf(genesis.NamesIn(latest), proven.Signers, proven.Epoch, "f+1"));
    }

    private static void Print(string what, string text) => Console.WriteLine($"  {what,-11}{text}");

    private static EpochConfiguration LatestEpoch(Genesis genesis, Epoch signed, IReadOnlyList<Handover> verified) =>
        ProofChecks.FindEpochs(genesis, genesis.ChainId, signed, verified, out var problem)?.Latest ?? throw new ProblemException(problem);

    private static string SignersOf(OwnerNames names, IReadOnlyList<ReplicaId> signers, Epoch epoch, string many) =>
        $"{names.Labels(signers)}: {many} of the replicas of epoch {epoch.Number}";
}
