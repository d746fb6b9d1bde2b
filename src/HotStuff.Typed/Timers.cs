namespace HotStuff.Typed;

/// <summary>Identifies a timer. Store it in a row to cancel the timer later.</summary>
/// <param name="Due">The time at which the timer is due.</param>
/// <param name="Number">The timer's number, which no other timer of the chain has.</param>
public sealed record TimerId(DateTimeOffset Due, long Number);

/// <summary>Marks a command that only a timer may run. A client that sends it is denied.</summary>
/// <param name="since">The first version of the rules that denies clients. Use it for a command that clients could send before.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, Inherited = false)]
public sealed class TimerOnlyAttribute(int since = 1) : Attribute
{
    /// <summary>The first version of the rules that denies clients.</summary>
    public int Since => since;
}

/// <summary>
/// Marks a scheduled command that clients may send too, at any time. The analyzer requires this or <see cref="TimerOnlyAttribute"/>.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, Inherited = false)]
public sealed class ClientsMaySendAttribute : Attribute;
