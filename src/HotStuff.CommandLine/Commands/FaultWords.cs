using HotStuff.Client;
using HotStuff.Client.Sessions;
using HotStuff.ClientProtocol;
using static HotStuff.Client.ReplicaCondition;

namespace HotStuff.CommandLine;

/// <summary>What <c>status</c> says about a replica that is not ready: the cause, and the next step for its member.</summary>
/// <remarks>A faulty replica can claim any cause, so it must not choose the words, and no step here may lose data.</remarks>
internal static class FaultWords
{
    public const string CheckPeers =
        "'hotstuff pbm --dir OPERATOR_FOLDER hotstuff peers' shows the missing ones: check their hosts, ports and firewalls";

    public const string SynchronizeClocks = "either side may be wrong, so synchronize all clocks";

    public static string Of(LinkFailure? failure) => failure switch
    {
        { Refusal.Text: RefusalTexts.NoSigner } => Of(NoSigner),
        { Refusal.Reason: Refused.Types.Reason.WrongChain or Refused.Types.Reason.WrongVersion } =>
            "no answer (another chain or protocol version at its address); compare the genesis files",
        { Refusal.Reason: Refused.Types.Reason.TooManyConnections } =>
            "no answer (too many connections); ask again, or raise hotstuff.gateway.max-connections",
        { NetworkError: { } error } =>
            $"no answer ({Printable.Of(error)}); if stopped, read the end of the log and start again; otherwise check host and port",
        _ => Of(NoAnswer),
    };

    public static string Of(ReplicaCondition condition) => condition switch
    {
        NoAnswer => "no answer; check the process, its log and the network",
        Starting => "starting",
        Stopping => "stopping",
        Paused => "paused by an operator; continue with 'hotstuff pbm --dir OPERATOR_FOLDER hotstuff resume'",
        NoSigner => "waiting for the signer; start it, or read the node's log if it runs",
        Diverged => "results or state differ from those of other replicas",
        NotInEpoch => "not in the current epoch; if that lasts, read the log",
        TooFewPeers => "connected to too few replicas",
        SilentPeers => "too many of the connected replicas are silent",
        Recovering => "recovering earlier signatures from the other replicas; if that lasts, start all replicas",
        Blank => $"started without data, and too few replicas have theirs; {Cluster.BlankAdvice.For(mayFound: true)}",
        LostVotes => "lost votes, and waiting for the others to make progress; keep all replicas running",
        // If more than f clocks are wrong, the replicas with correct clocks report the difference.
        WrongClock => $"the clock differs from those of the others; {SynchronizeClocks}",
        Behind => "catching up; if that lasts, check the disk and the network",
        Stalled => "commands are waiting, and nothing is committed; check the network and all clocks",
        NoProgress => "work is waiting, and none was executed during this check; if that lasts, check the network and all clocks",
        _ => "not ready; the log says why",
    };
}
