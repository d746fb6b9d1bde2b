using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <content>Read-only lookups for resubmitted commands.</content>
public sealed partial class ClientTable
{
    /// <summary>A client's highest executed sequence number; 0 for an unknown client.</summary>
    public long HighestOf(ClientId client) => _sessions.TryGetValue(client, out var session) ? session.Window.Highest : 0;

    internal ClientGrant? GrantOf(ClientId client) => _sessions.GetValueOrDefault(client)?.Grant;

    /// <summary>Returns a batch's results; null unless all its commands have executed.</summary>
    public SegmentResults? Find(CommandSegment segment)
    {
        if (!_sessions.TryGetValue(segment.Client, out var session))
            return null;
        for (var offset = 0; offset < segment.Count; offset++)
        {
            if (!session.Window.Contains(segment.FirstSequence + offset))
                return null;
        }

        if (FindSame(session, segment) is { } same)
            return same;

        _results.Begin(MaxLongBytes);
        _ranBefore = default;
        for (var offset = 0; offset < segment.Count; offset++)
            WriteOld(session, segment, segment.FirstSequence + offset);
        return ResultsOf(segment, _results.ToArrays().Sent, _ranBefore);
    }
}
