namespace HotStuff.NodeSimulation;

/// <summary>
/// The uplink of a member's site. Its connections take turns, as TCP shares a bottleneck, and bytes wait in their sockets meanwhile.
/// </summary>
internal sealed class NarrowUplink(Agenda agenda, long bytesPerSecond)
{
    // Larger than a packet, which saves events.
    private readonly int _bytesPerTurn = (int)(bytesPerSecond / 250);
    private readonly Queue<SimulatedStream> _waiting = new();
    private bool _isBusy;

    public long SentBytes { get; private set; }

    /// <summary>Gives turns to a connection until it has no unsent bytes.</summary>
    public void Serve(SimulatedStream stream)
    {
        if (!_waiting.Contains(stream))
            _waiting.Enqueue(stream);
        if (!_isBusy)
            RunTurn();
    }

    private void RunTurn()
    {
        _isBusy = _waiting.TryDequeue(out var stream);
        if (stream is null)
            return;
        var bytes = (int)Math.Min(_bytesPerTurn, stream.UnsentBytes);
        SentBytes += bytes;
        agenda.Schedule(TimeSpan.FromSeconds((double)bytes / bytesPerSecond), () =>
        {
            stream.Depart(bytes);
            if (stream.UnsentBytes > 0)
                Serve(stream);
            RunTurn();
        });
    }
}
