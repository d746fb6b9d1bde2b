using HotStuff.ClientProtocol;
using HotStuff.StateMachine;
using static HotStuff.Client.ReplicaCondition;

namespace HotStuff.Client;

/// <summary>The impact, the words and the next step of each finding (docs/reference/http-api.md, "Findings").</summary>
/// <remarks>A faulty replica can claim any code, so no step may lose data. Each row also reads well without its numbers.</remarks>
internal static class HealthTable
{
    public const string HaltManual = "\"Nothing is committed\" in docs/operate/troubleshooting.md";

    private const string BlankManual = "\"A replica has no data\" in docs/operate/disk-failures.md";
    private const string DivergedManual = "\"The state machine is not deterministic\" in docs/operate/faulty-rules.md";
    private const string CheckPorts = "check those ports and the firewalls";
    private const string GiveGrant = "give it a new grant, and after a revocation also a new key";
    private const string SynchronizeClocks = "either side may be wrong, so synchronize all clocks";

    /// <summary>The causes of a halt that have their own section in the manual, the most specific first.</summary>
    public static IReadOnlyList<(ReplicaCondition Cause, string Manual)> Halts { get; } =
    [
        (Diverged, DivergedManual),
        (Blank, BlankManual),
        (Hung, NamedRequest.Manual),
        (LostVotes, "\"Power failure\" in docs/operate/disk-failures.md"),
    ];

    public static Row RowOf(Finding finding) => (finding.Code, finding.Value, finding.Limit, finding.Detail) switch
    {
        (NotRunning, _, _, _) => new(Impact.Out, "not running", "read the end of the log"),
        (Starting, _, _, _) => new(Impact.Out, "starting"),
        (Stopping, _, _, _) => new(Impact.Out, "stopping"),
        (Paused, _, _, _) => new(Impact.Out, "an operator paused it", "use pbm to send that node 'hotstuff resume'"),
        (NoSigner, _, _, var cause) => new(
            Impact.Out, $"waiting for the signer{Opt($": {cause}")}", "start it, or read the node's log if it runs"),
        (NoAnswer, (long)Refused.Types.Reason.WrongChain or (long)Refused.Types.Reason.WrongVersion, _, _) => new(
            Impact.Unseen, "no answer (another chain or protocol version at its address)", "compare the genesis files"),
        (NoAnswer, (long)Refused.Types.Reason.TooManyConnections, _, _) => new(
            Impact.Unseen, "no answer (too many connections)", "ask again, or raise hotstuff.gateway.max-connections"),
        (NoAnswer, _, _, { } error) => new(
            Impact.Unseen, $"no answer ({error})", "if stopped, read the end of the log and start again; otherwise check host and port"),
        (NoAnswer, _, _, _) => new(Impact.Unseen, "no answer", "check the process, its log and the network"),
        (Hung, var seconds, _, var request) => new(
            Impact.Stuck,
            $"{request ?? "a request"} {Opt($"has been running for {seconds} s") ?? "does not return"}",
            $"see {NamedRequest.Manual}"),
        (Diverged, var block, _, _) => new(Impact.Out, $"diverged from other replicas{Opt($" at block {block}")}", $"see {DivergedManual}"),
        (OtherHistory, _, _, _) => new(
            Impact.Unseen,
            "in another history, because one side has missed a restore",
            "if the members confirm that this replica's history is the lost one, move its data directory away, "
            + "or put the old one back after a cancelled restore"),
        (Removed, _, _, _) => new(Impact.Out, "removed from the chain, and receives no more blocks", "stop the node"),
        (NotInEpoch, var epoch, _, _) => new(
            Impact.Out, $"no validator of {Opt($"epoch {epoch}") ?? "the current epoch"}", "if that lasts, read the log"),
        (TooFewPeers, var connected, var needed, _) => new(
            Impact.Out,
            $"connected to too few replicas{Opt($" ({connected}, and needs {needed})")}",
            "start those that are down, or check their hosts, ports and firewalls; pbm's 'hotstuff peers' lists the links"),
        (SilentPeers, var heard, var needed, _) => new(
            Impact.Out,
            $"too many of the connected replicas are silent{Opt($" (hears {heard}, and needs {needed})")}",
            "resume or restart the silent ones"),
        (Blank, var mayFound, _, _) => new(
            Impact.Out,
            "started without data or with an old copy, and too few replicas have their latest data",
            "check the data directory, start the other replicas, or restore the chain if it is lost"
            + $"{(mayFound == 1 ? "; only if the chain is new, run 'hotstuff pbm hotstuff found'" : "")}; see {BlankManual}"),
        (Recovering, _, _, _) => new(
            Impact.Out, "recovering earlier signatures from the other replicas", "if that lasts, start all replicas"),
        (LostVotes, var view, _, _) => new(
            Impact.Out,
            $"lost votes, and waiting for the others to make progress{Opt($" beyond view {view}")}",
            "keep all replicas running"),
        // If more than f clocks are wrong, the replicas with correct clocks report the difference.
        (WrongClock, var ahead, _, _) => new(
            Impact.Out, $"the clock {(ahead is { } s ? $"is {Offset(s)}" : "differs from")} those of the others", SynchronizeClocks),
        (Behind, var blocks, _, _) => new(
            Impact.Out, $"catching up{Opt($", about {blocks} blocks behind")}", "if that lasts, check the disk and the network"),
        (NoProgress, { } seconds, _, _) => new(
            Impact.Waiting, $"the state machine has been busy for {seconds} s", "if that lasts, check the machine's disk and load"),
        (NoProgress, _, _, _) => new(
            Impact.Waiting,
            "work is waiting, and none was executed during this check",
            "if that lasts, check the network and all clocks"),
        (Stalled, var seconds, _, _) => new(
            Impact.Stuck,
            $"commands {Opt($"have waited for {seconds} s") ?? "are waiting"}, and nothing was committed",
            "check the network and all clocks"),
        (GatewayDenied, _, _, var cause) => new(Impact.Clients, $"its HTTP gateway has no valid grant{Opt($": {cause}")}", GiveGrant),
        (GatewayCutOff, _, _, _) => new(Impact.Clients, "its HTTP gateway reaches too few replicas on their client ports", CheckPorts),
        (ClientDenied, _, _, var cause) => new(Impact.Clients, $"the host's client has no valid grant{Opt($": {cause}")}", GiveGrant),
        (ClientCutOff, _, _, var cause) => new(
            Impact.Clients, $"the host's client reaches too few replicas on their client ports{Opt($": {cause}")}", CheckPorts),
        (ResponsesNearlyFull, var used, var limit, var share) => new(
            Impact.Notice,
            $"the stored responses{Opt($" of {share}")} {Opt($"take {used} of {limit} bytes") ?? "are near their limit"}",
            "see \"When a share fills up\" in docs/operate/request-identifiers.md"),
        (StateInMemory, _, _, _) => new(
            Impact.Notice,
            "the chain now has a response quota, which can fill the memory",
            "restart this replica to move its state to disk"),
        // Any sender can withhold a value, so this must not take a replica out of service.
        (PrivateValuesDegraded, var missing, _, var causes) => new(
            Impact.Notice,
            (missing > 0 ? $"private values are missing ({missing})" : "its host has a problem with private values") + Opt($": {causes}"),
            "see \"Find a missing value\" in docs/operate/private-values.md"),
        (TimerFailed, var failures, _, var name) => new(
            Impact.Notice,
            $"{Opt($"the timer {name}") ?? "a timer"} has failed{Opt($", and will be retried (failures: {failures})")}",
            "see \"A timer fails\" in docs/operate/faulty-rules.md"),
        (LastVoteNotNoted, _, _, var cause) => new(
            Impact.Notice,
            $"cannot note its last vote, so it would not recognize an old copy of its data directory{Opt($": {cause}")}",
            $"name a private, writable folder outside that directory in {EpochMemory.Variable}"),

        // The number of unheard validators is given only if the fault may be with the replica that reports them.
        (Disconnected or Silent, not null, _, _) => new(Impact.Unseen, "not heard by this replica, which may be cut off"),
        (Disconnected, _, _, _) => new(Impact.Out, "not connected", "ask the member to check the process, its log and the network"),
        (Silent, _, _, _) => new(Impact.Out, "connected, but silent", "ask the member whether its node is paused or hangs"),
        (Equivocated, _, _, _) => new(
            Impact.Distrusted, "signed conflicting messages", "see \"A replica contradicted itself\" in docs/operate/troubleshooting.md"),
        (Slow, _, _, _) => new(Impact.Notice, "slow as a leader", "see \"A replica is slow\" in docs/operate/troubleshooting.md"),
        (ClockDiffers, var ahead, _, _) => new(
            Impact.Notice, $"the clock {(ahead is { } s ? $"is at least {Offset(s)}" : "differs from")} this machine's", SynchronizeClocks),
        (NewValidator, var epoch, _, _) => new(
            Impact.Notice, $"a new validator{Opt($" in epoch {epoch}")}", "if it has never run, start it with that epoch's file"),
        (Unreadable, _, _, var cause) => new(Impact.Clients, cause ?? "the host cannot read its replica"),
        _ => new(Impact.Out, "not ready", "the log says why"),
    };

    /// <summary>The text, or null if one of its values is missing.</summary>
    private static string? Opt(FormattableString text) => text.GetArguments().Contains(null) ? null : FormattableString.Invariant(text);

    private static string Offset(long secondsAhead) =>
        $"{Math.Abs(Math.Max(secondsAhead, -long.MaxValue))} s {(secondsAhead > 0 ? "ahead of" : "behind")}";

    internal readonly record struct Row(Impact Impact, string Text, string? NextStep = null);
}
