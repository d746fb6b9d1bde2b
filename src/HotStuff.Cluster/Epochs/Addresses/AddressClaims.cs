using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Where a peer may be.</summary>
/// <param name="Listed">Its address in an epoch or a draft.</param>
/// <param name="Wanted">The address that it has announced, or else the listed one.</param>
/// <param name="IsMember">Whether it is in the latest epoch, and in the proposed one. If not, a successor may take its address.</param>
internal sealed record AddressClaim(PeerAddress Listed, PeerAddress Wanted, bool IsMember);

/// <summary>
/// Gives each address to one peer, because the transport tells peers apart by address. A member keeps the address that the epoch lists for
/// it. For any other address, the claimants take turns until one proves its key there, which an impostor cannot. Thread-safe.
/// </summary>
internal sealed class AddressClaims
{
    private readonly Lock _lock = new();

    // The claimants of each address, starting with the one that has it.
    private Dictionary<string, List<ReplicaId>> _turns = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the peers in order. One that waits for its turn stays at its listed address, if that is free.</summary>
    public IReadOnlyList<PeerAddress> Assign(PeerAddress self, IReadOnlyList<AddressClaim> claims)
    {
        lock (_lock)
        {
            _turns = claims.GroupBy(claim => NameOf(claim.Wanted), StringComparer.OrdinalIgnoreCase)
                .ToDictionary(rivals => rivals.Key, TurnsOf, StringComparer.OrdinalIgnoreCase);
            _turns[NameOf(self)] = [self.Replica];
            return
            [
                .. claims.OrderBy(claim => claim.Listed.Replica)
                    .Select(claim => _turns[NameOf(claim.Wanted)][0] == claim.Wanted.Replica ? claim.Wanted
                        : _turns.ContainsKey(NameOf(claim.Listed)) ? null
                        : claim.Listed)
                    .OfType<PeerAddress>()
                    .DistinctBy(NameOf, StringComparer.OrdinalIgnoreCase),
            ];
        }
    }

    /// <summary>Passes each contested address on, unless its peer is authenticated. Returns whether any address was passed on.</summary>
    public bool NextTurn(Func<ReplicaId, bool> isAuthenticated)
    {
        lock (_lock)
        {
            var unsettled = _turns.Values.Where(turns => turns.Count > 1 && !isAuthenticated(turns[0])).ToList();
            foreach (var turns in unsettled)
            {
                turns.Add(turns[0]);
                turns.RemoveAt(0);
            }

            return unsettled.Count > 0;
        }
    }

    private static string NameOf(PeerAddress address) => HostNames.WithPort(address.Host, address.Port);

    /// <summary>A new claimant comes last, so repeating or changing a notice never gains a turn.</summary>
    private List<ReplicaId> TurnsOf(IGrouping<string, AddressClaim> rivals)
    {
        var owners = rivals.Where(claim => claim.IsMember && claim.Listed == claim.Wanted).ToList();
        var claimants = (owners.Count > 0 ? owners : [.. rivals]).ConvertAll(claim => claim.Wanted.Replica);
        return [.. (_turns.GetValueOrDefault(rivals.Key) ?? []).Intersect(claimants).Union(claimants)];
    }
}
