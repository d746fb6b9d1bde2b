using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;

namespace HotStuff.Consensus;

/// <summary>Rotates leaders in shuffled order and skips recently failed ones.</summary>
/// <remarks>
/// <para>
/// A view's regular leader needs the previous view's QC; its deputy needs a TC. A deputy's block on that QC shows that the regular leader
/// was silent or withheld the QC, and excludes that leader. Leader and deputy always differ, so withholding never pays.
/// </para>
/// <para>
/// Voters recompute each header's exclusions, as in <see cref="Reputation"/>. At most f apply: the newest, then the longest. Exclusions do
/// not apply to deputies, because highest blocks may differ after a timeout.
/// </para>
/// </remarks>
internal sealed class Shuffled(Committee committee) : ILeaderElection
{
    /// <summary>Shortest exclusion, in views per validator.</summary>
    public const int BaseViews = 128;

    /// <summary>Growth factor of repeated exclusions.</summary>
    public const int Growth = 4;

    /// <summary>Maximum failure count.</summary>
    public const int MaxFailures = 4;

    private readonly RoundOrder _rounds = new(committee);

    public string Name => "shuffled";

    public bool AllowsTakeover => true;

    public ReplicaId LeaderAfter(Block tip)
    {
        var (order, deputy) = (_rounds.Of(tip.View.Next), LeaderAfterTimeout(tip.View.Next));
        var turn = _rounds.PlaceOf(tip.View.Next) + committee.Size - 1;
        if (MayLead(order[turn % committee.Size]))
            return order[turn % committee.Size];

        // The scheduled replica may not lead this view, so pick a substitute whose own turn is far away. A Byzantine replica that led
        // consecutive views could withhold every block from one replica until the cluster goes idle.
        for (var i = 0; i < committee.Size; i++)
        {
            var substitute = order[(turn + (committee.Size / 2) + i) % committee.Size];
            if (MayLead(substitute))
                return substitute;
        }

        // Reached only with fewer than four replicas, where there may be no substitute.
        return order[turn % committee.Size];

        bool MayLead(ReplicaId replica) => replica != deputy && replica != tip.Proposer && !IsExcluded(tip, replica);
    }

    public ReplicaId LeaderAfterTimeout(View view) => _rounds.Of(view)[_rounds.PlaceOf(view)];

    public ImmutableArray<Exclusion> ExclusionsAfter(Block parent, View view) =>
        ExclusionsAfter(parent, view, LeaderAfter(parent), parentFinished: true);

    public ImmutableArray<Exclusion> ExclusionsAfter(Block parent, View view, ReplicaId proposer, bool parentFinished)
    {
        var failed = Failed(parent, view, proposer, parentFinished);
        if (failed.Count == 0 && parent.Exclusions.IsEmpty)
            return [];

        var known = parent.Exclusions.Where(exclusion => !IsCleared(exclusion, parent, parentFinished))
            .ToDictionary(exclusion => exclusion.Replica);
        foreach (var replica in failed)
            known[replica] = Exclude(replica, view, known.GetValueOrDefault(replica).Failures + 1);
        return
        [
            .. known.Values.OrderByDescending(exclusion => failed.Contains(exclusion.Replica))
                .ThenByDescending(exclusion => exclusion.Until).ThenBy(exclusion => exclusion.Replica)
                .Take(committee.MaxFaulty).OrderBy(exclusion => exclusion.Replica),
        ];
    }

    private static bool IsExcluded(Block tip, ReplicaId replica)
    {
        foreach (var exclusion in tip.Exclusions)
        {
            if (exclusion.Replica == replica)
                return exclusion.Until > tip.View;
        }

        return false;
    }

    private HashSet<ReplicaId> Failed(Block parent, View view, ReplicaId proposer, bool parentFinished)
    {
        var failed = new HashSet<ReplicaId>();
        var next = parent.View.Next;
        if (!parentFinished)
            failed.Add(parent.Proposer);
        else if (view > next || proposer != LeaderAfter(parent))
            failed.Add(LeaderAfter(parent));

        // The views between the parent and this block produced no block on this chain, so their deputies have failed too.
        var skipped = Math.Min(view.Number - next.Number, committee.Size);
        for (var i = parentFinished ? 1 : 0; i < skipped; i++)
            failed.Add(LeaderAfterTimeout(next.Plus(i)));
        return failed;
    }

    /// <summary>
    /// Whether a replica's failures are cleared, because it proposed the certified parent block after its exclusion had expired.
    /// </summary>
    private static bool IsCleared(Exclusion exclusion, Block parent, bool parentFinished) =>
        parentFinished && exclusion.Replica == parent.Proposer && exclusion.Until < parent.View;

    /// <summary>
    /// Excludes a replica as leader. The length depends on the replica's place in the rotation, so that the exclusions of several crashed
    /// replicas do not end together and cause consecutive timeouts.
    /// </summary>
    private Exclusion Exclude(ReplicaId replica, View view, int failures)
    {
        failures = Math.Min(failures, MaxFailures);
        var views = (long)BaseViews;
        for (var i = 1; i < failures; i++)
            views *= Growth;
        var place = _rounds.Of(view).ToList().IndexOf(replica);
        return new Exclusion(replica, view.Plus(views * (committee.Size + place)), (byte)failures);
    }
}

/// <summary>
/// Shuffles the validators by hash for each rotation of n views. So the replicas of one site rarely lead one after another, and no set of
/// faulty replicas gets the worst order in every rotation.
/// </summary>
/// <remarks>Thread-safe: cached rounds are immutable and may be computed twice.</remarks>
internal sealed class RoundOrder(Committee committee)
{
    // Indexed by round parity.
    private readonly Round?[] _latest = new Round?[2];

    public int PlaceOf(View view) => (int)(view.Number % committee.Size);

    public IReadOnlyList<ReplicaId> Of(View view)
    {
        var number = view.Number / committee.Size;
        var place = number & 1;
        if (_latest[place] is { } known && known.Number == number)
            return known.Order;
        var round = new Round(number, [.. committee.Validators.OrderBy(replica => Rank(number, replica)).ThenBy(replica => replica)]);
        _latest[place] = round;
        return round.Order;
    }

    private static ulong Rank(long round, ReplicaId replica)
    {
        Span<byte> input = stackalloc byte[64];
        var writer = new CanonicalWriter(input);
        writer.Tag("hotstuff/round-order/1"u8);
        writer.Int64(round);
        writer.Int32(replica.Index);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(input[..writer.Length], hash);
        return BinaryPrimitives.ReadUInt64BigEndian(hash);
    }

    private sealed record Round(long Number, ReplicaId[] Order);
}
