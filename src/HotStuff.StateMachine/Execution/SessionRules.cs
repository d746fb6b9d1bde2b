using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>How the <see cref="ClientTable"/> expires sessions, and what it keeps with their results.</summary>
internal class SessionRules
{
    private static readonly SessionRules Signed = new();
    private static readonly SessionRules Unsigned = new UnsignedSessionRules();

    public virtual byte SnapshotVersion => 2;

    public static SessionRules Of(ProtocolLimits limits) => limits.Format.HasSignedCommands ? Signed : Unsigned;

    /// <summary>Such a session must not open, because its eviction would lock out all new sessions.</summary>
    public virtual bool IsBornAfter(ClientId session, Height height) => session.Birth > height;

    /// <summary>The birth height up to which no session opens again, once this one is evicted.</summary>
    public virtual long ForgottenBirthAfter(ClientId evicted, long before) => Math.Max(before, evicted.Birth.Number);

    /// <summary>The height and digest that results carry for their receipts.</summary>
    public virtual Execution? ForReceipts(Execution execution) => execution;

    /// <summary>The size limit of the next result, given the rest of the block's budget and of the batch's retention limit.</summary>
    public virtual long RoomForResult(long budget, long retainable) => budget;

    public virtual void WriteForgottenBirth(ref CanonicalWriter writer, long birth) => writer.Int64(birth);

    public virtual long ReadForgottenBirth(ref CanonicalReader reader) => reader.Int64();

    public virtual Execution? ReadExecution(ref CanonicalReader reader) => new(new Height(reader.Int64()), reader.Digest());
}
