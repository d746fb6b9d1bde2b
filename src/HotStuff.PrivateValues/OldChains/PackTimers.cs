using HotStuff.Consensus;

namespace HotStuff.PrivateValues;

/// <summary>The timer that typed format 5 keeps for each pack. Those that are pending at the move to format 6 still run.</summary>
internal sealed class PackTimers(TypedStateMachine machine)
{
    public TimerId? Find(string sender, Guid pack)
    {
        if (machine.State.Tables.Find(LedgerKeys.Timer(sender, pack)) is not { } bytes)
            return null;
        var reader = new CanonicalReader(bytes);
        return new TimerId(DateTimeOffset.FromUnixTimeMilliseconds(reader.Int64()), reader.Int64());
    }

    /// <summary>Makes the pack's timer run at this time or earlier.</summary>
    public void WakeBy(string sender, Guid pack, long time)
    {
        var earlier = Find(sender, pack);
        if (time >= (earlier?.Due.ToUnixTimeMilliseconds() ?? ValueRow.Never))
            return;
        if (earlier is not null)
            machine.TimerQueue.Cancel(earlier);
        var (due, number) = machine.TimerQueue.AddCancelable(
            DateTimeOffset.FromUnixTimeMilliseconds(time), new ExpirePrivateValues(sender, pack));
        machine.State.Tables.Put(
            LedgerKeys.Timer(sender, pack), [.. OwnKeys.BytesOf(due.ToUnixTimeMilliseconds()), .. OwnKeys.BytesOf(number)]);
    }

    public void Cancel(string sender, Guid pack)
    {
        machine.TimerQueue.Cancel(Find(sender, pack)!);
        Forget(sender, pack);
    }

    public void Forget(string sender, Guid pack) => machine.State.Tables.Delete(LedgerKeys.Timer(sender, pack));
}
