using System.Diagnostics;
using HotStuff.ClientProtocol;

namespace HotStuff.Client.Sessions;

/// <summary>Tells the replicas that export traces which span a command belongs to. Not thread-safe.</summary>
/// <remarks>
/// The context goes straight to each replica, ahead of the command. So it is in no batch or block, and cannot affect the state. A replica
/// that gets it late or not at all is missing from the trace.
/// </remarks>
internal sealed class TraceSender(LinkPool links, TimeProvider time)
{
    private readonly List<(long Sequence, ActivityContext Parent)> _batch = [];
    private long _secondBegan;
    private long _inSecond;

    public void Add(long sequence, ActivityContext parent) => _batch.Add((sequence, parent));

    /// <summary>Sends the contexts of a batch, with one write to each replica.</summary>
    public void Flush()
    {
        if (_batch.Count == 0)
            return;
        if (_inSecond == 0 || time.GetElapsedTime(_secondBegan).TotalSeconds >= 1)
            (_secondBegan, _inSecond) = (time.GetTimestamp(), 0);
        List<Submit>? messages = null;
        foreach (var link in links.Current.All)
        {
            var allowed = Math.Min(_batch.Count, (link.Welcome?.TracesPerSecond ?? 0) - _inSecond);
            if (allowed > 0)
                link.SubmitAll((messages ??= _batch.ConvertAll(MessageOf)).Take((int)allowed));
        }

        _inSecond += _batch.Count;
        _batch.Clear();
    }

    private static Submit MessageOf((long Sequence, ActivityContext Parent) command) =>
        new() { TracedSequence = (ulong)command.Sequence, TraceParent = TraceParent.Write(command.Parent) };
}
