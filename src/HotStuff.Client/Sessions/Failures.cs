using System.Text;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>Creates the client's exceptions, with one-line messages.</summary>
internal static class Failures
{
    public static HotStuffClientException OfCommand(ClientFailure reason, long sequence) => new(reason, reason switch
    {
        ClientFailure.TimedOut => $"command {sequence} got no result from f+1 replicas in time; it may still be executed",
        ClientFailure.Overloaded =>
            $"the replicas were overloaded until command {sequence} timed out; it may still be executed",
        ClientFailure.SessionExpired =>
            $"the session ended before command {sequence} had a result: the replicas evicted the session, or rejected one of its batches "
            + "(an epoch may have lowered a limit); the command may have been executed",
        ClientFailure.SequenceNumberTaken =>
            $"command {sequence} was not executed: a different command already has its sequence number; "
            + "check whether another client uses this session",
        ClientFailure.OtherCommandExecuted => $"f+1 replicas executed a different command with the sequence number of command {sequence}",
        _ => $"the client was disposed before command {sequence} had a result",
    });

    public static HotStuffClientException LateGrant() =>
        new(ClientFailure.TimedOut, "the client's grant got no result from f+1 replicas in time") { MayHaveRun = false };

    public static HotStuffClientException Denied(ReadOnlySpan<byte> reason, bool mayRun = false)
    {
        var denial = Encoding.UTF8.GetString(reason);
        return new(ClientFailure.Denied, $"denied: {denial}") { MayHaveRun = mayRun, Denial = denial };
    }

    public static HotStuffClientException Denied(string reason) => Denied(Encoding.UTF8.GetBytes(reason));

    public static HotStuffClientException OnlyObserves() =>
        Denied("an observer only reads its own replica: send commands to a member's host, and get receipts and proofs there");

    public static HotStuffClientException Unavailable(string problem) => new(ClientFailure.ReplicaUnavailable, problem);

    public static HotStuffClientException TooManyOwnQueries(int limit) =>
        new(ClientFailure.Overloaded, $"too many concurrent queries of this host (limit {limit})") { MayHaveRun = false };

    public static HotStuffClientException OwnQuery() =>
        new(ClientFailure.QueryFailed, "the query failed in this host's replica: see its log");

    public static HotStuffClientException OfWaiting(ClientFailure reason) => new(reason, reason switch
    {
        ClientFailure.TimedOut => "the command timed out while it waited for earlier commands or for replicas, and was not sent",
        ClientFailure.Canceled => "the command was canceled before it was sent",
        ClientFailure.CommandTooLarge => "the command was not sent: it exceeds the size limit of a new epoch",
        _ => "the client was disposed before the command was sent",
    })
    {
        MayHaveRun = false,
    };

    /// <summary>The failure of a call whose earlier commands or attempts were sent.</summary>
    public static HotStuffClientException AfterEarlierSend(HotStuffClientException last) =>
        new(last.Reason, last.Message, last) { MayHaveRun = true, ResultsDiffer = last.ResultsDiffer, Denial = last.Denial };

    public static HotStuffClientException Differing(long sequence, int results, bool hasAll) => new(
        ClientFailure.TimedOut,
        $"the replicas gave {results} different results for command {sequence}: the state machine is not deterministic, or replicas lie; "
        + "RunTwice of HotStuff.TestKit and hotstuff rehearse find the cause")
    {
        ResultsDiffer = hasAll,
    };

    /// <summary>Failure of all commands after a rejected batch, if the session cannot be renewed.</summary>
    public static HotStuffClientException Gap(long first, int count) => new(
        ClientFailure.SessionExpired,
        $"f+1 replicas rejected commands {first} to {first + count - 1}, which leaves a gap in the sequence numbers: connect again");

    public static HotStuffClientException TooLarge(int length, int allowed) => new(
        ClientFailure.CommandTooLarge,
        $"a command has {length} bytes; allowed: {allowed}, which --command-bytes of hotstuff up or hotstuff epoch draft raises");

    public static HotStuffClientException Forgotten() => new(
        ClientFailure.ResultForgotten, "the read was executed several times, but its result is too long for the replicas to keep");

    /// <summary>Failure when a quorum has no proof of a value. Without a lack, the query has failed.</summary>
    public static HotStuffClientException NoProof(KeyProofs.Types.Lack? lack, ProtocolLimits limits) => new(
        lack == KeyProofs.Types.Lack.Checkpoint ? ClientFailure.NoCheckpoint : ClientFailure.NoProof, lack switch
        {
            KeyProofs.Types.Lack.Checkpoint =>
                $"there is no checkpoint yet; replicas take one every {limits.SnapshotBlocks} blocks, "
                + $"every {limits.SnapshotBytes} bytes of commands, and when an epoch begins",
            KeyProofs.Types.Lack.Entries =>
                "the replicas' state machine does not support proofs of values: it must implement IProvableState",
            _ => "the value is too long to be sent",
        });

    public static HotStuffClientException NoReceipts() => new(
        ClientFailure.NoProof,
        "this chain has unsigned commands, so its replicas issue no receipts; the command was not sent");

    public static HotStuffClientException ForgottenReceipt() => new(
        ClientFailure.ResultForgotten, "the command was executed, but the replicas no longer have its result, so there is no receipt");

    public static HotStuffClientException Query() => new(
        ClientFailure.QueryFailed,
        "the query failed in the state machines of f+1 replicas, or its response is too long: see the replicas' logs");

    public static HotStuffClientException AnswerTooLarge() => new(
        ClientFailure.AnswerTooLarge, "the answer to the query exceeds the limit of 16 MiB; read the data in pages");

    public static HotStuffClientException WrongChain(ChainId expected, string told) =>
        new(ClientFailure.WrongChain, $"the replicas belong to a different chain than the genesis file ({expected}): {told}");

    public static HotStuffClientException WrongVersion(string told) =>
        new(ClientFailure.WrongVersion, $"the replicas speak another version of the client protocol: {told}");

    public static HotStuffClientException NoQuorum(int connected, int needed, string problems, string? advice = null) =>
        new(
            ClientFailure.NoQuorumReachable,
            (connected < needed
                ? $"{connected} replicas are connected, {needed} are needed: {problems}"
                : $"{connected} replicas are connected, but their current epoch was not verified in time")
            + (advice is null ? "" : $"; {advice}"));
}
