using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Collects and authenticates messages, and detects equivocation.</summary>
internal sealed partial class Ceremony
{
    private Roster Roster => _roster!;

    /// <summary>Returns a replica's message of a completed round.</summary>
    private T BodyOf<T>(ReplicaId replica)
        where T : CeremonyBody =>
        _messages.Values.SelectMany(round => round.TryGetValue(replica, out var message) ? [message.Body] : Array.Empty<CeremonyBody>())
            .OfType<T>()
            .First();

    private CeremonyStep.Wait? GatherRoster()
    {
        var present = new SortedDictionary<ReplicaId, CeremonyMessage> { [Me] = state.Published[CeremonyRound.Roster] };
        foreach (var replica in Committee.Validators)
        {
            if (Read(CeremonyRound.Roster, replica) is not { } message)
                continue;
            Roster.CheckOne(board.NameOf(CeremonyRound.Roster, replica), message, replica, state.Terms);
            present[replica] = message;
        }

        if (Missing(CeremonyRound.Roster, present, Committee.Validators) is { } waiting)
            return waiting;
        _roster = Roster.Of([.. present.Values], replica => board.NameOf(CeremonyRound.Roster, replica));
        return null;
    }

    /// <summary>
    /// Publishes this operator's message if it is due, then collects and cross-checks the other operators' messages. Returns null once the
    /// round is complete.
    /// </summary>
    private CeremonyStep? Gather(CeremonyRound round, IReadOnlyCollection<ReplicaId> senders, Func<CeremonyBody> body)
    {
        if (PublishOwnMessage(round, senders, body) is { } publishing)
            return publishing;

        var present = _messages[round] = [];
        foreach (var replica in senders)
        {
            if (ReadChecked(round, replica) is not { } message)
                continue;
            if (DifferentView(round, message) is { } difference)
                return new CeremonyStep.Fail(difference);
            present[replica] = message;
            _digests[(round, replica)] = message.Digest;
        }

        return Missing(round, present, senders);
    }

    private CeremonyStep.Publish? PublishOwnMessage(CeremonyRound round, IReadOnlyCollection<ReplicaId> senders, Func<CeremonyBody> body) =>
        senders.Contains(Me) && !state.Published.ContainsKey(round)
            ? new CeremonyStep.Publish(CeremonyMessage.Sign(Roster.Session, Me, SeenBefore(round), body(), state.IdentitySecret))
            : null;

    private CeremonyMessage? ReadChecked(CeremonyRound round, ReplicaId from)
    {
        var message = Read(round, from);
        if (message is not null)
            Roster.Check(board.NameOf(round, from), message, round, from);
        return message;
    }

    /// <summary>Reads a message. Throws if this operator's own message was replaced.</summary>
    private CeremonyMessage? Read(CeremonyRound round, ReplicaId from)
    {
        var found = board.Read(round, from);
        if (from != Me)
            return found;
        var own = state.Published.GetValueOrDefault(round);
        return found is null || (own is not null && found.Digest == own.Digest)
            ? own
            : throw new ConfigurationProblemException(
                $"{board.NameOf(round, from)}: the message is not the one that this operator published as {from}; "
                + "either another operator uses this index, or the state file is outdated");
    }

    private static CeremonyStep.Wait? Missing(
        CeremonyRound round, SortedDictionary<ReplicaId, CeremonyMessage> present, IEnumerable<ReplicaId> senders) =>
        senders.Where(replica => !present.ContainsKey(replica)).ToImmutableArray() is { Length: > 0 } missing
            ? new CeremonyStep.Wait(round, missing)
            : null;

    /// <summary>Digests of the previous round's messages, by replica.</summary>
    private ImmutableArray<string> SeenBefore(CeremonyRound round) => round is CeremonyRound.Commit or CeremonyRound.Confirm
        ? []
        : [.. Committee.Validators.Select(replica => _digests.GetValueOrDefault((round - 1, replica), ""))];

    /// <summary>Describes how the sender saw the previous round differently; null if it did not. Ignores excluded replicas.</summary>
    private string? DifferentView(CeremonyRound round, CeremonyMessage message)
    {
        var expected = SeenBefore(round);
        if (message.Seen.Length != expected.Length)
            return $"{message.From} does not list the messages on which its {CeremonyMessageFile.Word(round)} is based; "
                + $"the others can continue without {message.From}";
        for (var i = 0; i < expected.Length; i++)
        {
            if (expected[i].Length == 0 || expected[i] == message.Seen[i])
                continue;
            var (word, author) = (CeremonyMessageFile.Word(round - 1), Committee.ValidatorAt(i));
            if (message.Seen[i].Length == 0)
                return $"{message.From} has excluded {author} since {word}, but this operator has not; "
                    + "all operators must exclude the same replicas";
            return message.From == Me
                ? $"{author} signed two different messages for {word}: the current one, and another on which this operator's "
                    + $"{CeremonyMessageFile.Word(round)} is based; the operators can continue without {author}"
                : $"{message.From} saw a different {word} from {author} than this operator did; "
                    + "one of the two is faulty, and the operators can continue without it";
        }

        return null;
    }
}
