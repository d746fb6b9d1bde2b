using System.CommandLine;
using System.Globalization;
using HotStuff.Consensus;
using HotStuff.Offline;

namespace HotStuff.CommandLine;

/// <summary>The options with which <c>restore</c>, <c>drill</c> and <c>epoch salvage</c> read copies.</summary>
internal sealed class CopyOptions
{
    private readonly Option<string?> _trust = NewOption.OptionalText(
        "--trust",
        "A copy that you kept yourself: its checksums count, and its state may be used although only retired keys certify it",
        "SOURCE");

    private readonly Option<string[]> _from = NewOption.RepeatableText("--from", "Also reads this running observer; can be repeated", "I");
    private readonly BackupKeyOptions _key = new();

    public void AddTo(Command command)
    {
        command.Add(_trust);
        command.Add(_from);
        _key.AddTo(command);
    }

    public async Task<RestorePlan> PlanAsync(
        ParseResult arguments, string[] sources, RestoreOptions choices, OpenCopies copies, ClusterDirectory? local)
    {
        var nodes = (arguments.GetValue(_from) ?? []).Select(ParseNode).Distinct().ToList();
        var trusted = arguments.GetValue(_trust);
        if (sources.Length + nodes.Count == 0 && trusted is null)
            throw ProblemException.Usage("no copy is named; allowed: backups, archives, data directories, and observers with --from");
        // The parser takes a mistyped option for one more source.
        if (Array.Find(sources, source => source.StartsWith("--", StringComparison.Ordinal)) is { } unknown)
            throw ProblemException.Usage($"{unknown} is not an option of this command");
        choices = choices with { Trusted = trusted is null ? null : await copies.AddAsync(trusted) };
        foreach (var source in sources.Except(trusted is null ? [] : [trusted], StringComparer.Ordinal))
            await copies.AddAsync(source);
        if (nodes.Count > 0)
            await copies.DownloadAsync(nodes, (options, cancellation) => _key.LoadAsync(arguments, options, local, cancellation));
        return copies.Plan(choices);
    }

    private static ReplicaId ParseNode(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var index) && index <= EpochRules.MaxReplica
            ? new ReplicaId(index)
            : throw ProblemException.Usage($"--from is '{text}'; allowed: a whole number from 0 to {EpochRules.MaxReplica}");
}
