using System.CommandLine;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Offline;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff epoch salvage</c>: drafts the epoch in which a restored chain continues.</summary>
internal sealed class EpochSalvageCommand : FileCommand
{
    private readonly CurrentReplicas _current = new();
    private readonly MoveOption _moves = new();
    private readonly Option<string?> _out = DraftFile.Option();
    private readonly CopyOptions _copies = new();
    private readonly SalvageKeyOptions _keys = new();
    private readonly RestoredOption _restored = new("The id of a member's restore, for n-f replicas or more, and any observers");
    private readonly Option<string[]> _backup = NewOption.RepeatableText(
        "--backup", "A copy from which the members have restored; can be repeated", "SOURCE");

    public EpochSalvageCommand()
        : base("salvage", "Drafts the epoch in which the chain continues after the members have restored it.")
    {
        _current.AddTo(this);
        _copies.AddTo(this);
        Add([_out, _backup, _restored.Option, _moves.Option, _moves.Open, .. _keys.All]);
    }

    public override IReadOnlyList<string> Examples =>
        ["hotstuff epoch salvage --genesis genesis.json --backup monday.backup --restored ID --restored ID --restored ID"];

    protected override async Task<int> RunAsync(ParseResult arguments, CommandFiles files, CancellationToken cancellationToken)
    {
        var options = _current.Read(arguments);
        if (_restored.Read(arguments) is not [var first, ..] restores)
            throw ProblemException.Usage("--restored is missing: the members first restore, as in docs/operate/restore.md");
        using var copies = new OpenCopies(options, files, cancellationToken) { Own = OwnKnowledge.RememberedWith(options.Genesis) };
        var choices = new RestoreOptions { ToHeight = first.Height, KeepsOldKeys = _keys.KeepsOldKeys(arguments) };
        var plan = await _copies.PlanAsync(arguments, arguments.GetValue(_backup) ?? [], choices, copies, _current.LocalCluster(arguments));
        if ((RestoreChecks.WhyNotWith(options.Genesis, plan.History) ?? RestoreChecks.WhyNotFor(restores, plan.History)) is { } whyNot)
            throw new ProblemException(whyNot);
        var report = new RestoreReport(plan);
        copies.Report([.. report.Findings(), .. await copies.FindNewerObserversAsync(plan), .. report.Consequences()]);
        Save(arguments, options.Genesis, plan, [.. restores]);
        return ExitCode.Ok;
    }

    private void Save(ParseResult arguments, Genesis genesis, RestorePlan plan, List<RestoreId> restores)
    {
        var decision = Salvage.Of(plan.History.Certificate, new(restores.Select(id => id.Nonce)));
        var current = plan.History.Epochs.Latest;
        _moves.CheckHosts(arguments, current.Terms, genesis.Moves, _moves.Read(arguments).Hosts);
        var file = DraftFile.NameOf(arguments, _out, current.Epoch.Next);
        var members = _keys.MembersAfter(arguments, current);
        var draft = plan.Carried.Draft(decision, members, _keys.Owners(arguments, genesis), _keys.Revocations(arguments));
        var moves = genesis.Moves.NotListedIn(draft.Configuration.Terms).Then(_moves.Read(arguments));
        var salvage = VerifiedSalvage.Of(plan.History.Epochs, plan.History.Last, moves.ListIn(draft, current));
        if (!_keys.KeepsOldKeys(arguments) && salvage.WhyRevives(restores.MaxBy(id => id.Revocations)) is { } revives)
            throw new ProblemException($"no salvage was drafted, because {revives}");
        var next = salvage.Next;
        members.RequireUnusedKeys([.. plan.History.Epochs.All], next);
        Terminal.Lines(members.Save(file, next));
        Terminal.Lines(moves.Replicas.Select(node => $"{node} will be {next.Configuration.FindNode(node)!.Address.Describe()}"));
        Console.Out.WriteLine("Each member approves it with hotstuff epoch approve, and names its own restore with --restored.");
    }
}
