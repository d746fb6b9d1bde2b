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
    private long _secondBegan;
    private uint _inSecond;

    public void Send(long sequence, ActivityContext parent)
    {
        if (_inSecond == 0 || time.GetElapsedTime(_secondBegan).TotalSeconds >= 1)
            (_secondBegan, _inSecond) = (time.GetTimestamp(), 0);
        _inSecond++;
        Submit? message = null;
        foreach (var link in links.Current.All)
        {
            if (_inSecond <= link.Welcome?.TracesPerSecond)
                link.TrySubmit(message ??= new Submit { TracedSequence = (ulong)sequence, TraceParent = TraceParent.Write(parent) });
        }
    }
}
