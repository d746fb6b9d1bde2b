using System.Collections.Immutable;

namespace HotStuff.Simulation;

/// <summary>All certificates and blocks that any replica has seen.</summary>
internal sealed class CertificateLedger(Func<Epoch, IProtocolRules> rules)
{
    private readonly Dictionary<(Epoch Epoch, View View), BlockId> _certified = [];
    private readonly Dictionary<BlockId, Block> _blocks = [];
    private readonly HashSet<BlockId> _decided = [];
    private readonly List<(View View, EntryReason Reason)> _opened = [];

    public void Note(ReplicaEvent happened)
    {
        _opened.Clear();
        switch (happened)
        {
            case ReplicaEvent.ProposalReceived received:
                Note(received.Proposal.Value.Block);
                Certified(received.Proposal.Value.Block.Justify);
                GivenUp(received.Proposal.Value.EntryCertificate);
                break;
            case ReplicaEvent.ComplaintReceived received:
                Certified(received.Complaint.Value.HighQc);
                GivenUp(received.Complaint.Value.EntryCertificate);
                break;
            case ReplicaEvent.StatusReceived received:
                GivenUp(received.Status.Value.EntryCertificate);
                break;
            case ReplicaEvent.NextViewReceived received:
                Certified(received.NextView.Value.HighQc);
                GivenUp(received.NextView.Value.TimeoutCertificate);
                break;
            case ReplicaEvent.RecollectionReceived received:
                Certified(received.Recollection.Value.HighQc);
                GivenUp(received.Recollection.Value.HighTc);
                break;
            case ReplicaEvent.CertificateFormed formed:
                Certified(formed.Certificate.Value);
                break;
            case ReplicaEvent.TimeoutCertificateFormed formed:
                GivenUp(formed.Certificate.Value);
                break;
            case ReplicaEvent.BlocksFetched fetched:
                Note(fetched.Blocks);
                break;
            default:
                break;
        }
    }

    public void Note(Block block) => _blocks[block.Id] = block;

    /// <summary>Whether a certificate in the last event opens the view.</summary>
    public bool LastOpened(View view, EntryReason reason) => _opened.Contains((view, reason));

    /// <summary>
    /// Checks the commit rule independently of the protocol code. An epoch's closing block may commit through a descendant that never
    /// commits itself.
    /// </summary>
    public bool MayCommit(Block block) =>
        IsCommitted(block)
        || (EpochChange.In(block) is not null
            && _blocks.Values.Any(above => above.Epoch == block.Epoch && IsCommitted(above) && Extends(above, block)));

    private bool IsCommitted(Block block) => rules(block.Epoch).Name switch
    {
        "basic" => _decided.Contains(block.Id),
        "hotstuff2" => CertifiedChild(block.Id, block) is not null,
        "chained" => CertifiedChild(block.Id, block) is { } second && CertifiedChild(second, block, 1) is not null,
        // In every variant, only certified blocks commit.
        _ => _certified.TryGetValue((block.Epoch, block.View), out var certified) && certified == block.Id,
    };

    private bool Extends(Block block, Block ancestor)
    {
        var current = block;
        while (current is not null && current.Height > ancestor.Height)
            current = _blocks.GetValueOrDefault(current.Parent);
        return current?.Id == ancestor.Id;
    }

    private BlockId? CertifiedChild(BlockId parent, Block below, int views = 0) =>
        _certified.TryGetValue((below.Epoch, below.View.Plus(views + 1)), out var child)
        && _blocks.TryGetValue(child, out var actual) && actual.Parent == parent
            ? child
            : null;

    private void Note(ImmutableArray<Verified<Block>> fetched)
    {
        foreach (var block in fetched)
        {
            Note(block.Value);
            if (block.Value.View > View.Genesis)
                Certified(block.Value.Justify);
        }
    }

    private void Certified(QuorumCertificate certificate)
    {
        // Statuses only report last votes and certify nothing.
        if (certificate.Statement.Phase == Phase.Status)
            return;
        _opened.Add((rules(certificate.Statement.Epoch).ViewOpenedBy(certificate), EntryReason.QuorumCertificate));
        if (certificate.Statement.Phase == Phase.Commit)
            _decided.Add(certificate.Block);
        var view = (certificate.Statement.Epoch, certificate.View);
        if (!_certified.TryAdd(view, certificate.Block) && _certified[view] != certificate.Block)
            throw new InvariantBrokenException("AtMostOneQcPerView", $"{certificate} and another of block {_certified[view]}");
    }

    private void GivenUp(TimeoutCertificate? certificate)
    {
        if (certificate is not null)
            _opened.Add((certificate.View.Next, EntryReason.TimeoutCertificate));
    }
}
