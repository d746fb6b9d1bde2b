using System.CommandLine;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using Spectre.Console;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff evidence</c>: collects and verifies the replicas' evidence of equivocation.</summary>
internal sealed class EvidenceCommand : HostCommand
{
    private readonly CurrentReplicas _replicas = new();
    private readonly Option<string?> _json = CommonOptions.Json();

    public EvidenceCommand()
        : base("evidence", "Shows which replicas signed conflicting messages, with evidence that anyone can verify.")
    {
        _replicas.AddTo(this);
        Options.Add(_json);
    }

    public override IReadOnlyList<string> Examples =>
        ["hotstuff evidence", "hotstuff evidence --genesis ./keys/genesis.json --json evidence.json"];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        CommonOptions.RequireWritable(arguments, _json);
        var options = _replicas.Read(arguments);
        var chain = await CurrentReplicas.AskAsync(options, includeEvidence: true, cancellationToken);
        var answers = chain.Replicas;
        var pieces = Collect(chain.Epochs!, answers);
        await JsonReport.WriteAsync(arguments.GetValue(_json), pieces, cancellationToken);

        if (pieces.Count > 0)
            Terminal.Output.Write(TableOf(pieces, options.Genesis.NamesIn(chain.Configuration)));
        var reachable = answers.OfType<NodeStatus>().Count();
        Terminal.Output.MarkupLineInterpolated($"{pieces.Count} pieces of evidence; {reachable} of {answers.Count} replicas answered.");
        return reachable > 0 ? ExitCode.Ok : throw CurrentReplicas.NoAnswer();
    }

    /// <summary>Merges duplicates. Drops malformed or invalid evidence, since the reporting replica may lie.</summary>
    internal static IReadOnlyList<EvidenceReport> Collect(EpochChain epochs, IReadOnlyList<NodeStatus?> answers)
    {
        var chain = epochs.Latest.ChainId;
        return
        [
            .. answers.OfType<NodeStatus>()
                .SelectMany(
                    status => status.Evidence,
                    (status, encoded) => (status.Replica, Encoded: encoded, Evidence: EvidenceCodec.TryDecode(chain, encoded)))
                .Where(piece => piece.Evidence is DoubleProcess || (piece.Evidence is { } evidence && IsProven(evidence, epochs)))
                .GroupBy(piece => (piece.Evidence!.Culprit, Kind: KindOf(piece.Evidence), EpochOf(piece.Evidence), piece.Evidence.View))
                .OrderBy(same => same.Key.Culprit).ThenBy(same => same.Key.View)
                .Select(same => new EvidenceReport(
                    same.Key.Culprit.Index,
                    same.Key.Kind,
                    same.Key.View.Number,
                    [.. same.Select(piece => piece.Replica.Index).Distinct().Order()],
                    same.First().Evidence is not DoubleProcess,
                    Convert.ToHexStringLower(same.First().Encoded.Span))),
        ];
    }

    private static bool IsProven(Evidence evidence, EpochChain epochs) =>
        epochs.History.Proves(EpochOf(evidence), evidence);

    private static Epoch EpochOf(Evidence evidence) => evidence switch
    {
        DoubleProposal proposals => proposals.First.Epoch,
        DoubleVote votes => votes.First.Epoch,
        _ => Epoch.Genesis,
    };

    private static string KindOf(Evidence evidence) => evidence switch
    {
        DoubleProposal => "two proposals",
        DoubleVote => "two votes",
        _ => "two processes",
    };

    private static FoldedTable TableOf(IReadOnlyList<EvidenceReport> pieces, OwnerNames names)
    {
        var table = new FoldedTable("culprit", "what", "view", "kept by", "proof");
        foreach (var piece in pieces)
        {
            table.AddRow(
                $"[bold red]{names.Label(new(piece.Culprit))}[/]",
                piece.Kind,
                piece.Proven ? $"{piece.View}" : "",
                string.Join(' ', piece.KeptBy.Select(replica => $"r{replica}")),
                piece.Proven ? "two signatures" : "observed, no proof");
        }

        return table;
    }

    /// <summary>A piece of evidence, as <c>--json</c> writes it.</summary>
    /// <remarks>View is 0 if no view applies. Proven says whether third parties can verify the evidence. Encoded is hexadecimal.</remarks>
    internal sealed record EvidenceReport(int Culprit, string Kind, long View, IReadOnlyList<int> KeptBy, bool Proven, string Encoded);
}
