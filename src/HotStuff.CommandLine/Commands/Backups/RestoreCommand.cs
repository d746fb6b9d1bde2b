using System.CommandLine;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff restore</c>: fills a replica's empty data directory with the history that some copies prove.</summary>
internal sealed class RestoreCommand : FileCommand
{
    private readonly Argument<string[]> _sources = new("SOURCE")
    {
        Description = "Backups (- for a pipe), archives, and data directories of stopped nodes, in any order. They are not changed",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<string?> _data = NewOption.OptionalText("--data", "The replica's data directory, which must be empty", "DIR");
    private readonly Option<string?> _machine = BuiltInMachines.Option("The built-in state machine of a chain that names none");
    private readonly Option<string?> _save = NewOption.FileOrPipe("--save", "Writes the result as one backup; - for a pipe");
    private readonly Option<bool> _dryRun = NewOption.Flag("--dry-run", "Only reports what each copy proves, and what is kept and lost");
    private readonly Option<string[]> _own = OpenCopies.OwnOption();
    private readonly Option<bool> _ignoreChecksums = ServiceProgram.IgnoreChecksumsOption();
    private readonly LastBlockOptions _last = new();
    private readonly CopyOptions _copies = new();
    private readonly CurrentReplicas _current = new();
    private readonly Option<bool> _lostChain = NewOption.Flag(
        "--lost-chain", "The chain cannot continue: prepares to restart it from the copies, and prints the id that the salvage must name");

    private readonly Option<string?> _salvage = NewOption.FileOrPipe(
        "--salvage", "Completes a restore with --lost-chain, from the file that the members have approved; - for a pipe");

    public RestoreCommand()
        : base("restore", "Fills a replica's empty data directory from surviving copies, to join a running chain or to restart a lost one.")
    {
        Add(_sources);
        Add([_data, _machine, _lostChain, _salvage, _dryRun, _save, _own, _ignoreChecksums, .. _last.All]);
        _copies.AddTo(this);
        _current.AddTo(this);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff restore monday.backup --genesis genesis.json --data ./data",
        "hotstuff restore monday.backup ./archive ./old-data --genesis genesis.json --dry-run",
        "hotstuff restore monday.backup ./archive --genesis genesis.json --data ./data --lost-chain",
        "hotstuff restore --salvage epoch-1.json --genesis genesis.json --data ./data",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CommandFiles files, CancellationToken cancellationToken)
    {
        var (data, isLost, isDry) = (arguments.GetValue(_data), arguments.GetValue(_lostChain), arguments.GetValue(_dryRun));
        if (arguments.GetValue(_salvage) is { } approved)
            return await CompleteAsync(arguments, approved, files);
        if (data is null && !isDry && !arguments.IsGiven(_save))
            throw ProblemException.Usage("--data is missing; allowed: the replica's data directory, or else --dry-run or --save");
        var isSeed = data is not null && !isLost;
        if (isSeed && Array.Exists(_last.All, arguments.IsGiven))
            throw ProblemException.Usage("--to-height and --to-time need --lost-chain, because a seeded replica fetches all later blocks");
        var remembering = _current.Read(arguments);
        var options = isSeed ? remembering : remembering.WithoutMemory();
        var save = isDry ? null : arguments.GetValue(_save);
        using var saved = save is null ? null : new NewFile(save = await files.OutputAsync(save, isBinary: true));
        using var target = data is null || isDry ? null : new NewDirectory(data);
        using var copies = new OpenCopies(options, files, cancellationToken);
        // A seeded replica loses nothing, and the running chain confirms its history.
        if (!isSeed)
        {
            copies.Own = OwnKnowledge.RememberedWith(remembering.Genesis);
            copies.AddOwn(arguments.GetValue(_own) ?? []);
        }

        var sources = arguments.GetValue(_sources) ?? [];
        var plan = await _copies.PlanAsync(arguments, sources, _last.Read(arguments), copies, _current.LocalCluster(arguments));
        if (arguments.GetValue(_machine) is { } given)
            EpochRules.RequireMachine(plan.Epochs.Latest.Limits, given);
        var remarks = isSeed ? await CheckSeedAsync(options, plan, cancellationToken)
            : [.. await copies.FindNewerObserversAsync(plan), .. await CheckLossAsync(arguments, options, plan, cancellationToken)];
        copies.Report(new RestoreReport(plan).Findings().Concat(remarks));
        var history = arguments.GetValue(_ignoreChecksums) ? plan.History.WithoutChecksums() : plan.History;
        if (saved is not null)
        {
            Backup.Write(history, saved.Stream, files.Progress, plan.LostRevocations);
            saved.Complete();
            await files.DeliverAsync();
            files.Report($"{save}: {BackupText.Describe(plan.History)}");
        }

        if (target is null)
            return ExitCode.Ok;
        if ((plan.Epochs.Latest.Limits.StateMachine ?? arguments.GetValue(_machine)) is { } machine)
            new MachineFile(target.Path).Record(machine);
        // A seeded replica compares its results with the running ones, so it need not trust the checksums in somebody's copy.
        history = isSeed ? history.WithoutChecksums() : history;
        var nonce = (long)HostRuntime.Default.RandomNumber();
        RestoreId? id = isLost
            ? RestoreId.Of(history.Epochs, history.Last, nonce) with { Revocations = plan.LostRevocations }
            : null;
        new Restoration(history) { Id = id, Progress = files.Progress }.Into(target, options.Genesis);
        if (isLost)
            RememberedEpochs.KeepOnly(remembering.Genesis, plan.History.Epochs);
        files.Report($"{data}: {BackupText.Describe(plan.History)}");
        files.Report(isLost
            ? $"The id of this restore is {id}\nSend it to the member who drafts the salvage from the original copies of all members "
                + "(docs/operate/restore.md, step 3)."
            : "Start the replica. It fetches the later blocks from the others.");
        return ExitCode.Ok;
    }

    private async Task<int> CompleteAsync(ParseResult arguments, string file, CommandFiles files)
    {
        Option[] others = [_lostChain, _dryRun, _save, .. _last.All];
        if (arguments.GetValue(_data) is not { } data || arguments.GetValue(_sources) is [_, ..] || Array.Exists(others, arguments.IsGiven))
            throw ProblemException.Usage("--salvage needs the --data of a restore with --lost-chain, and no copies or other modes");
        var genesis = _current.Read(arguments).Genesis;
        var salvage = VerifiedSalvage.Of(file, genesis, await files.EpochAsync(file));
        SalvageStart.In(data, genesis, salvage);
        files.Report($"{data}: epoch {salvage.Next.Configuration.Epoch.Number} begins after height {salvage.Closing.Height.Number - 1}. "
            + "Start the replica.");
        return ExitCode.Ok;
    }

    private static Task<ChainStatus> AskAsync(ClientOptions options, RestorePlan plan, CancellationToken cancellation) =>
        CurrentReplicas.AskAsync(options with { KnownEpoch = plan.Epochs.Latest }, includeEvidence: false, cancellation);

    private static async Task<List<string>> CheckSeedAsync(ClientOptions options, RestorePlan plan, CancellationToken cancellation) =>
        RestoreChecks.WhyNotRunning(plan.History, await AskAsync(options, plan, cancellation)) is { } whyNot
            ? throw new ProblemException(whyNot)
            : [];

    /// <summary>Returns what the owners must know. An obstacle fails a dry run too, but does not keep --save from its file.</summary>
    private async Task<List<string>> CheckLossAsync(
        ParseResult arguments, ClientOptions options, RestorePlan plan, CancellationToken cancellation)
    {
        var consequences = new RestoreReport(plan).Consequences();
        var obstacle = RestoreChecks.WhyNotWith(options.Genesis, plan.History);
        if (arguments.GetValue(_lostChain)
            && (obstacle ?? RestoreChecks.WhyNotLost(plan.History, await AskAsync(options, plan, cancellation))) is { } whyNot)
        {
            throw new ProblemException(whyNot);
        }

        return obstacle is null ? [.. consequences]
            : arguments.GetValue(_dryRun) ? throw new ProblemException(obstacle)
            : [$"warning: {obstacle}"];
    }
}
