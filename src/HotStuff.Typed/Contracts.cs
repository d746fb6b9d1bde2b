namespace HotStuff.Typed;

/// <summary>A record that may change the state. Its type name, without the namespace, identifies it and must never change.</summary>
/// <typeparam name="TAnswer">The return type of the state machine's <c>Apply</c> method for it.</typeparam>
public interface ICommand<TAnswer>;

/// <summary>A command without a response. Its <c>Apply</c> method returns void.</summary>
public interface ICommand : ICommand<Nothing>;

/// <summary>A record that reads the state. Its type name, without the namespace, identifies it and must never change.</summary>
/// <typeparam name="TAnswer">The return type of the state machine's <c>Query</c> method for it.</typeparam>
public interface IQuery<TAnswer>;

/// <summary>A command or query, or a part of one, that names the end user for whom a member sends it.</summary>
/// <remarks>
/// The name begins with the member, as in <c>alpha/ann</c>, which replicas verify. The rest is the member's word. If a member names no
/// user, the rules see its own name. On a chain that was founded before typed format 6, names lack the member, and null stays null.
/// </remarks>
public interface IUserRequest
{
    /// <summary>The user; null for none. A host's client sets it to the caller, or as in <see cref="TypedClient.ForUser"/>.</summary>
    string? User { get; init; }
}

/// <summary>The empty response of an <see cref="ICommand"/>.</summary>
public sealed record Nothing;

/// <summary>The request that <see cref="TypedStateMachine.WhyDenied"/> receives when a client reads the change feed.</summary>
public sealed record ReadChanges;

/// <summary>
/// The version of the rules that introduces a command, query, table, member or enum value. While an earlier version is active, the
/// application rejects the marked item, just as a binary without it does.
/// </summary>
[AttributeUsage(
    AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Field | AttributeTargets.Property | AttributeTargets.Parameter,
    Inherited = false)]
public sealed class SinceAttribute(int version) : Attribute
{
    /// <summary>The first version that includes the marked item.</summary>
    public int Version => version;
}
