using System.CommandLine;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff drill</c>: says whether, and up to which block, a lost chain could be restored from some copies.</summary>
internal sealed class DrillCommand : FileCommand
{
    private readonly Argument<string[]> _sources = new("SOURCE")
    {
        Description = "Backups (- for a pipe), archives, data directories of stopped nodes, and directories of private values, in any "
            + "order. They are not changed",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<string?> _machine = BuiltInMachines.Option("The built-in state machine of a chain that names none");
    private readonly Option<string?> _program = NewOption.OptionalText(
        "--program", "The program of the chain's service, a .dll or an executable", "FILE");

    private readonly Option<string?> _settings = ServiceProgram.SettingsOption();
    private readonly Option<bool> _ignoreChecksums = ServiceProgram.IgnoreChecksumsOption();
    private readonly Option<string[]> _keys = NewOption.RepeatableText(
        "--check-key", "Also checks that this replica key file could approve the restore; can be repeated", "FILE");

    private readonly LastBlockOptions _last = new();
    private readonly CopyOptions _copies = new();
    private readonly CurrentReplicas _current = new();

    public DrillCommand()
        : base("drill", "Tests the restore of a lost chain without approving it, and says up to which block it would succeed.")
    {
        Add(_sources);
        Add([_program, _settings, _machine, _ignoreChecksums, _keys, .. _last.All]);
        _copies.AddTo(this);
        _current.AddTo(this);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff drill monday.backup --genesis genesis.json",
        "hotstuff drill monday.backup ./archive --genesis genesis.json --program Shop.dll --check-key replica-0.key",
        "hotstuff drill monday.backup ./data-private --genesis genesis.json --program Shop.dll",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CommandFiles files, CancellationToken cancellationToken)
    {
        var program = ServiceProgram.Of(arguments.GetValue(_program), arguments.GetValue(_settings));
        if (program is not null && arguments.IsGiven(_machine))
            throw ProblemException.Usage("--program cannot be combined with --machine");
        var options = _current.Read(arguments);
        using var copies = new OpenCopies(options, files, cancellationToken);
        var hasValues = (arguments.GetValue(_sources) ?? []).ToLookup(source => ValueDrillPlan.IsValueDirectory(source, options.Genesis));
        var plan = await _copies.PlanAsync(
            arguments, [.. hasValues[false]], _last.Read(arguments), copies, _current.LocalCluster(arguments));
        var machine = program is not null ? null : BuiltInMachines.Choose(arguments.GetValue(_machine), plan.Epochs.Latest)
            ?? throw ProblemException.Usage("name the chain's state machine with either --program FILE or --machine NAME");
        copies.Report([.. new RestoreReport(plan).Findings(), .. plan.Carried.Describe()]);
        var status = await HotStuffClient.AskStatusAsync(
            options with { KnownEpoch = plan.Epochs.Latest }, includeDigest: false, CurrentReplicas.AnswerBound, false, cancellationToken);
        if (DrillPlan.WhyNoSalvage(plan, options.Genesis, status) is { } whyNot)
            throw new ProblemException($"a restore would fail: {whyNot}");
        foreach (var key in arguments.GetValue(_keys) ?? [])
            files.Report(CheckKey(key, plan.History.Epochs.Latest));

        var history = arguments.GetValue(_ignoreChecksums) ? plan.History.WithoutChecksums() : plan.History;
        using var scratch = ScratchDirectory.Create();
        var drill = new DrillPlan(scratch.PathOf("genesis.json"), scratch.PathOf("drill.backup"));
        if (hasValues[true].Select(Path.GetFullPath).ToArray() is [_, ..] directories)
            drill = new ValueDrillPlan(drill.GenesisFile, drill.BackupFile, directories);
        drill = drill with { Progress = files.Progress, Now = options.TimeProvider.GetUtcNow() };
        options.Genesis.Save(drill.GenesisFile);
        using (var combined = new NewFile(drill.BackupFile))
        {
            Backup.Write(history, combined.Stream, files.Progress);
            combined.Complete();
        }

        files.Report(program is null ? drill.Run(BuiltInMachines.Create(machine)) : await program.RunAsync(drill, cancellationToken));
        copies.Report(Verdict(plan.History, status));
        return ExitCode.Ok;
    }

    private static string CheckKey(string file, EpochConfiguration kept)
    {
        using var signer = ReplicaKeyFile.Read(file, kept, Pkcs11Hsm.Shared).CreateSigner();
        return DrillPlan.WhyNoApproval(kept, signer) is { } problem
            ? throw new ProblemException($"{file} could not approve the restore: {problem}")
            : $"{file} could approve the restore for {signer.Replica}.";
    }

    private static IEnumerable<string> Verdict(RestorableChain history, ChainStatus status)
    {
        yield return status.WhyUnconfirmed is null
            ? $"The running chain is at height {status.Height.Number} in epoch {status.Configuration.Epoch.Number}."
            : "warning: too few replicas respond, so it is unknown how old the copies are, and whether their keys are still in use";
        yield return $"A restore would succeed up to {RestoreReport.Position(history.Last.Height, history.Last.Time)} in epoch "
            + $"{history.Last.Epoch.Number}, with the key files of {history.Epochs.Latest.Committee.Quorum} replicas.";
    }
}
