using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Operator;

/// <summary><c>epoch draft</c>: writes the next epoch's file and new keys.</summary>
internal static class EpochDraft
{
    private static readonly CommandOption Replaced = new(
        "-r", "--replace", "I,J", "Replicas to replace, by number, each by a new one with a number and keys of its own");
    private static readonly CommandOption Added = new("-a", "--add", "N", "How many replicas to add");
    private static readonly CommandOption Removed = new("-d", "--remove", "I,J", "Replicas to remove, by number");
    private static readonly CommandOption Rotated = new("-k", "--rotate", "I,J", "Replicas that get new keys, by number");
    private static readonly CommandOption Hosts = new(
        "-n", "--hosts", "HOST,HOST", "Hosts of the new replicas in order; otherwise they are on 127.0.0.1");
    private static readonly CommandOption BasePort = new(
        "-b", "--base-port", "PORT", "The first of 500 ports for the new replicas; otherwise they have ports as the others of the chain");
    private static readonly CommandOption Protocol = new(
        "-p", "--protocol", "NAME", $"Another protocol variant: {string.Join(", ", ProtocolRules.Names)}");
    private static readonly CommandOption Leaders = new(
        "-l", "--leaders", "NAME", $"Another way to choose leaders: {string.Join(", ", LeaderElections.Names)}");
    private static readonly CommandOption Version = new(
        "-v", "--state-machine-version", "N", "A later version of the state machine's rules");
    private static readonly CommandOption Out = new(
        "-o", "--out", "FILE", "The file of the next epoch, otherwise epoch-N.json with its number; new keys go beside it");

    private static readonly CommandOption[] Changes = [Replaced, Added, Removed, Rotated, Protocol, Leaders, Version];

    public static IReadOnlyList<CommandOption> Options { get; } =
        [Replaced, Added, Removed, Rotated, Hosts, BasePort, Protocol, Leaders, Version, Out];

    /// <exception cref="CommandProblemException">An argument is not allowed.</exception>
    /// <exception cref="ConfigurationProblemException">A change is not possible, or a file cannot be written.</exception>
    public static CommandResult Write(IEpochNode node, CommandArguments arguments)
    {
        if (!Changes.Any(arguments.Has))
        {
            var allowed = string.Join(", ", Changes.Select(option => option.LongName));
            throw CommandProblemException.Usage($"nothing is to change; allowed are {allowed}");
        }

        var present = node.Configuration;
        var file = EpochPalette.PathOf(node, arguments.Text(Out) ?? EpochFile.NameOf(present.Epoch.Next));
        EpochFile.RequireNew(file);
        var changes = new MemberChanges
        {
            Replaced = arguments.Text(Replaced),
            Added = arguments.Number(Added, 0, 1, Committee.MaxSize),
            Removed = arguments.Text(Removed),
            Rotated = arguments.Text(Rotated),
            Hosts = arguments.Text(Hosts),
            BasePort = arguments.Has(BasePort) ? arguments.Number(BasePort, 0, 1024, PortPlan.MaxBasePort) : null,
        };
        int? version = arguments.Has(Version) ? arguments.Number(Version, 0, 1, int.MaxValue) : null;
        var drafted = changes.Make(present);
        var next = NextEpoch.Draft(
            present,
            drafted.Keys?.Validators,
            arguments.Text(Protocol),
            arguments.Text(Leaders),
            stateMachineVersion: version,
            commitments: drafted.Keys?.Commitments);
        return CommandResult.Lines(drafted.Save(file, next));
    }
}
