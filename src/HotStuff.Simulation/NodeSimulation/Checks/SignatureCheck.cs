using HotStuff.Signer;

namespace HotStuff.NodeSimulation;

/// <summary>Checks that no restored replica contradicts what it had signed between the backup and the loss.</summary>
internal sealed class SignatureCheck(NodeWorld world)
{
    private readonly Dictionary<Place, RecordedStatement> _signed = [];

    public void Record(List<SimulatedNode> nodes) => Watch(nodes, (place, statement) => _signed[place] = statement);

    public void Compare(List<SimulatedNode> nodes) => Watch(nodes, (place, statement) =>
    {
        if (_signed.TryGetValue(place, out var earlier) && earlier != statement)
            world.Fail(Checks.Restores, $"{place.Replica} contradicts itself: it signed {earlier}, and then {statement}");
    });

    private static (Epoch Epoch, object Slot)? SlotOf(RecordedStatement statement) => statement switch
    {
        RecordedStatement.Vote vote => (vote.Statement.Epoch, vote.Statement.Step),
        RecordedStatement.Proposal proposal => (proposal.Epoch, proposal.View),
        RecordedStatement.Checkpoint checkpoint => (checkpoint.Statement.Epoch, checkpoint.Statement.Height),
        // The owners decide on a second end of an epoch.
        _ => null,
    };

    private void Watch(List<SimulatedNode> nodes, Action<Place, RecordedStatement> signed) => nodes.ForEach(node => node.Signing = bytes =>
    {
        if (!node.IsByzantine && StatementKind.Of(bytes) is { } kind
            && RecordedStatement.TryRead(world.Genesis.ChainId, kind, bytes) is { } statement && SlotOf(statement) is var (epoch, slot))
        {
            signed(new Place(node.Id, kind, epoch, HistoryOf(epoch), slot), statement);
        }
    });

    private Digest? HistoryOf(Epoch epoch) => world.Operator.Epochs.ElementAtOrDefault((int)epoch.Number)?.Limits.HistoryId;

    private sealed record Place(ReplicaId Replica, StatementKind Kind, Epoch Epoch, Digest? History, object Slot);
}
