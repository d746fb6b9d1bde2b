using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// The unverified handovers that the keeper of one copy has followed. An archive also holds the epochs that a restore gave up, before those
/// that replace them.
/// </summary>
internal sealed class FollowedEpochs
{
    private readonly SortedList<Epoch, Handover> _ends = [];

    public IEnumerable<Handover> Handovers => _ends.Values;

    public bool TryAdd(Handover handover)
    {
        var ended = handover.End.Epoch;
        if (_ends.GetValueOrDefault(ended)?.End.Statement != handover.End.Statement)
        {
            while (_ends.Count > 0 && _ends.Keys[^1] >= ended)
                _ends.RemoveAt(_ends.Count - 1);
        }

        return _ends.TryAdd(ended, handover);
    }
}
