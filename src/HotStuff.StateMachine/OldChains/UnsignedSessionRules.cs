using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>The client table of a chain with unsigned commands, which must execute as release 0.1.0 does.</summary>
/// <remarks>
/// An id has no birth height. So an evicted client looks new, and its delayed or resent commands may run again.
/// <see cref="ProtocolLimits.MaxSessions"/> must exceed the number of clients that are active within the longest delay.
/// </remarks>
internal sealed class UnsignedSessionRules : SessionRules
{
    public override byte SnapshotVersion => 1;

    public override bool IsBornAfter(ClientId session, Height height) => false;

    public override long ForgottenBirthAfter(ClientId evicted, long before) => before;

    public override Execution? ForReceipts(Execution execution) => null;

    public override long RoomForResult(long budget, long retainable) => Math.Max(budget, retainable);

    public override void WriteForgottenBirth(ref CanonicalWriter writer, long birth)
    {
    }

    public override long ReadForgottenBirth(ref CanonicalReader reader) => -1;

    public override Execution? ReadExecution(ref CanonicalReader reader) => null;
}
