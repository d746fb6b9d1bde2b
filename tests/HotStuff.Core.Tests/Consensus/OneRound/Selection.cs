using HotStuff.Simulation;

namespace HotStuff.Consensus.Tests.OneRound;

/// <summary>
/// The blocks that statuses let a new block extend: by the product's rule, or by a copy of it that leaves out a condition.
/// </summary>
internal sealed class Selection
{
    private static readonly Committee Committee = Committee.Of("fast", 4);

    private readonly Reading _reading;
    private readonly ScheduledLeaders _leaders;
    private readonly VotedBlock?[] _blocks;
    private readonly Dictionary<(int View, Named Named), int> _selected = [];
    private readonly Dictionary<(int View, Named Statuses), int> _allowed = [];

    /// <param name="byzantine">Whether the leader of a view is Byzantine, from view 1 on.</param>
    /// <param name="reading">The interpretation of the rule.</param>
    public Selection(IReadOnlyCollection<bool> byzantine, Reading reading)
    {
        _reading = reading;
        _leaders = new ScheduledLeaders(Committee, [.. byzantine.Select(isByzantine => new ReplicaId(isByzantine ? 3 : 0))]);
        _blocks = [null, .. Enumerable.Range(1, 2 * byzantine.Count).Select(Voted)];
    }

    /// <summary>The set of blocks that a block of a view may extend, each with some of the statuses that there may be.</summary>
    public int Select(int view, Named named)
    {
        if (!_selected.TryGetValue((view, named), out var selected))
            _selected[(view, named)] = selected = named.Choices().Aggregate(0, (blocks, statuses) => blocks | Allowed(view, statuses));
        return selected;
    }

    /// <summary>Statuses that let a block of a view extend the parent.</summary>
    public string Explain(int view, Named named, int parent) => string.Join(", ", named.Choices()
        .First(statuses => (Allowed(view, statuses) & (1 << parent)) != 0).Statuses()
        .Select(status => $"r{status.Replica} names {Proposals.NameOf(status.Block)}"));

    /// <summary>The set of blocks that a block of a view may extend with these statuses by the product's rule.</summary>
    public int AllowedByProduct(int view, Named statuses)
    {
        var signed = statuses.Statuses()
            .Select(status => new SignedStatus(new ReplicaId(status.Replica), _blocks[status.Block], Signature.None));
        var certificate = new StatusCertificate(new View(view), [.. signed]);
        return Proposals.SetOf(Enumerable.Range(0, _blocks.Length).Where(parent =>
            certificate.Allows(
                new VoteStatement(Epoch.Genesis, new View(Proposals.ViewOf(parent)), _blocks[parent]?.Block ?? default, Phase.Status),
                Committee,
                _leaders)));
    }

    /// <summary>The same set by the copy of the rule.</summary>
    public int AllowedByCopy(Named named)
    {
        var statuses = named.Statuses().ToList();
        var quorum = _reading == Reading.OneStatusFewer ? Committee.Quorum - 1 : Committee.Quorum;
        var views = statuses.Select(status => Proposals.ViewOf(status.Block)).Distinct().OrderDescending();
        var allowed = 0;
        foreach (var view in _reading == Reading.AnyView ? views : views.Take(1))
        {
            var blocks = statuses.Select(status => status.Block).Where(block => Proposals.ViewOf(block) == view).Distinct().ToList();
            var leader = _leaders.LeaderAfterTimeout(new View(view)).Index;
            var counted = blocks.Count > 1 && _reading != Reading.EquivocatorCounts
                ? statuses.Where(status => status.Replica != leader).ToList()
                : statuses;
            if (counted.Count < quorum)
                continue;
            int Supporters(int block) => counted.Count(status => status.Block == block);
            var enough = _reading == Reading.AnyBlockOfHighestView ? 1 : blocks.Max(Supporters);
            allowed |= Proposals.SetOf(blocks.Where(block => Supporters(block) >= enough));
        }

        return allowed;
    }

    private int Allowed(int view, Named statuses)
    {
        if (!_allowed.TryGetValue((view, statuses), out var allowed))
            _allowed[(view, statuses)] = allowed = _reading == Reading.Exact ? AllowedByProduct(view, statuses) : AllowedByCopy(statuses);
        return allowed;
    }

    private VotedBlock Voted(int block)
    {
        var view = new View(Proposals.ViewOf(block));
        return new VotedBlock(view, new BlockId(Digest.Of([(byte)block])), _leaders.LeaderAfterTimeout(view), Signature.None);
    }
}
