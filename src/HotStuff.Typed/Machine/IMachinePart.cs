namespace HotStuff.Typed;

/// <summary>
/// A field of a state machine that another package provides, with its own entries, commands and queries. It bounds their work itself, so
/// they have no budget.
/// </summary>
internal interface IMachinePart
{
    /// <summary>Returns the object whose public methods <c>Apply</c> and <c>Query</c> handle the part's requests.</summary>
    object Attach(TypedStateMachine machine, int since);

    /// <summary>Sees each of the service's own commands that a client sends, before the rules do. It may write, and refuse.</summary>
    void Admit(object command, ReadOnlySpan<byte> json);

    /// <summary>The part's line in a contract file.</summary>
    string Describe(int version);
}

/// <summary>A command or query of an <see cref="IMachinePart"/>.</summary>
internal interface IPartRequest
{
    /// <summary>What <see cref="TypedStateMachine.WhyDenied"/> receives in place of the request.</summary>
    object Purpose { get; }

    /// <summary>How far the command may exceed the storage quota.</summary>
    Allowance Allowance { get; }

    /// <summary>The first typed format that understands the request.</summary>
    int Format { get; }
}

/// <summary>Lets a part tie its <see cref="PartObjects"/> to the rows that hold them, from typed format 6.</summary>
internal interface IRowTracker
{
    /// <summary>Forgets the last request, which may have been rolled back.</summary>
    void Begin();

    /// <summary>Called before a row is written or removed, with the objects that it will hold. It may refuse.</summary>
    void Track(ReadOnlySpan<byte> row, IReadOnlyList<object> held);

    /// <summary>Called when the rules have succeeded, before their writes are committed. It may write, and refuse.</summary>
    void Complete();

    /// <summary>The member that pays for one of the part's entries, whoever writes it; null for all other entries.</summary>
    string? PayerOf(ReadOnlySpan<byte> key);
}

/// <summary>Marks a type that the records of a state machine may contain only if it has a field of this part.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class NeedsPartAttribute(Type part) : Attribute
{
    public Type Part => part;
}
