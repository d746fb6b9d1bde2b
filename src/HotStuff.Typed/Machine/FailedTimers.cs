using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>Keeps the timers whose last run has failed, until they succeed, refuse or are canceled, and reports the oldest.</summary>
/// <remarks>
/// A failed timer keeps its number, and gets a later due time. An entry under that number has the first due time (8), which its
/// <see cref="TimerId"/> has too, the current one (8), the number of failures (4), and the name.
/// </remarks>
internal sealed class FailedTimers(MachineState state, RequestLabels labels)
{
    private const long FirstPause = TimeSpan.MillisecondsPerSecond;
    private const long MaxPause = TimeSpan.MillisecondsPerDay;

    private bool _isStale = true;

    // Formats without retries store nothing, so the replica remembers their last failure for a day of block time.
    private (FailedTimer Timer, long Until)? _dropped;

    /// <summary>Removes the entry of a timer that is about to run, and returns its first due time and its failures so far.</summary>
    public (long FirstDue, int Failures) Take(byte[] timer)
    {
        var key = KeyOf(TimerQueue.NumberOf(timer));
        if (!state.Store.Entries.TryGet(key, out var stored))
            return (OwnKeys.NumberOf(timer), 0);
        var entry = Entry.Read(stored);
        state.Store.DeleteCharged(key);
        _isStale = true;
        return (entry.FirstDue, entry.Failures);
    }

    /// <summary>Sets a timer again. Its pause doubles with each failure, so timers that always fail cost little.</summary>
    public void Add(long number, long firstDue, int failures, byte[] call)
    {
        _isStale = true;
        if (!state.Format.RetriesTimers)
        {
            _dropped = (new(Encoding.UTF8.GetString(Envelope.NameOf(call)), Failures: null), state.Clock.Time + MaxPause);
            return;
        }

        var due = state.Clock.Time + Math.Min(MaxPause, FirstPause << Math.Min(failures - 1, 20));
        byte[] entry = [.. OwnKeys.BytesOf(firstDue), .. OwnKeys.BytesOf(due), .. OwnKeys.BytesOf(failures)[4..], .. Envelope.NameOf(call)];
        state.Store.TryPutCharged(OwnKeys.Of(OwnEntry.Timer, due, OwnKeys.BytesOf(number)), call, Allowance.Unlimited);
        state.Store.TryPutCharged(KeyOf(number), entry, Allowance.Unlimited);
        state.Room.Add(call.Length);
    }

    public bool Cancel(TimerId timer)
    {
        var key = KeyOf(timer.Number);
        if (!state.Tables.Contains(key) || !state.Store.Entries.TryGet(key, out var stored))
            return false;
        var entry = Entry.Read(stored);
        if (entry.FirstDue != timer.Due.ToUnixTimeMilliseconds())
            return false;
        state.Tables.Delete(OwnKeys.Of(OwnEntry.Timer, entry.Due, OwnKeys.BytesOf(timer.Number)));
        state.Tables.Delete(key);
        _isStale = true;
        return true;
    }

    /// <summary>Called after each command. A host sends one after every start and restore.</summary>
    public void Publish()
    {
        if (_dropped?.Until <= state.Clock.Time)
            (_dropped, _isStale) = (null, true);
        if (!_isStale)
            return;
        _isStale = false;
        var (key, _) = OwnKeys.FirstFrom(state.Store, KeyOf(0));
        labels.FailedTimer = key is not null && state.Store.Entries.TryGet(key, out var stored) && Entry.Read(stored) is var oldest
            ? new(oldest.Name, oldest.Failures)
            : _dropped?.Timer;
    }

    /// <summary>The state has been replaced.</summary>
    public void Forget() => _isStale = true;

    private static byte[] KeyOf(long number) => OwnKeys.Of(OwnEntry.FailedTimer, number);

    private readonly record struct Entry(long FirstDue, long Due, int Failures, string Name)
    {
        public static Entry Read(ReadOnlySpan<byte> stored)
        {
            var reader = new CanonicalReader(stored);
            return new(reader.Int64(), reader.Int64(), reader.Int32(), Encoding.UTF8.GetString(stored[(8 + 8 + 4)..]));
        }
    }
}
