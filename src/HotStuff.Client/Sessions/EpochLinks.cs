using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>Immutable list of links to one epoch's validators, in committee order.</summary>
internal sealed class EpochLinks(EpochConfiguration configuration, ImmutableArray<ReplicaLink> all, Height start)
{
    public EpochConfiguration Configuration => configuration;

    public Epoch Epoch => configuration.Epoch;

    public Committee Committee => configuration.Committee;

    public ImmutableArray<ReplicaLink> All => all;

    /// <summary>Proven height of the previous epoch's closing block. After a salvage it may be below heights seen before.</summary>
    public Height Start => start;

    /// <summary>Number of connected replicas that claim this epoch.</summary>
    public int Entered => all.Count(link => link.IsUp && link.Stated == Epoch);

    /// <summary>The link's committee position; negative if absent.</summary>
    public int PositionOf(ReplicaLink link) =>
        Committee.PositionOf(link.Replica) is var position and >= 0 && all[position] == link ? position : -1;
}
