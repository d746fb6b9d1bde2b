using System.Diagnostics.CodeAnalysis;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>
/// An item of the change feed: a command that wrote to a table or set a timer, with its response. Commands run by timers are included,
/// and so is the start of a version.
/// </summary>
public sealed class Change
{
    /// <summary>The <see cref="Name"/> of a change that starts a version. No record can have this name.</summary>
    internal const string VersionStart = "version-start";

    /// <summary>The <see cref="Name"/> of a hidden change. No record can have this name.</summary>
    internal const string HiddenName = "hidden-change";

    internal Change()
    {
    }

    /// <summary>The change's sequence number. Numbers are consecutive and start at 1.</summary>
    public long Number => Position.Number;

    /// <summary>The place at which a subscriber that has handled this change continues.</summary>
    public ChangePosition Position { get; internal set; }

    /// <summary>The height of its block.</summary>
    public Height Height { get; internal init; }

    /// <summary>The time of its block.</summary>
    public DateTimeOffset Time { get; internal init; }

    /// <summary>The name of the command's type.</summary>
    public string Name { get; internal init; } = "";

    /// <summary>The command as JSON in UTF-8.</summary>
    public ReadOnlyMemory<byte> Command { get; internal init; }

    /// <summary>The response as JSON in UTF-8; <c>null</c> for an <see cref="ICommand"/>.</summary>
    public ReadOnlyMemory<byte> Answer { get; internal init; }

    /// <summary>The version of the rules that made the change; null in typed format 1.</summary>
    public int? Version { get; internal set; }

    /// <summary>Whether the change is the start of <see cref="Version"/>. It has the rows of migrations and <c>Begin</c>.</summary>
    public bool StartsVersion => Cause == ChangeCause.VersionStart;

    /// <summary>
    /// Whether a <see cref="ChangeFilter"/> hides the change from this client. It has only a position, a height and a time. Store the
    /// position as usual, or the subscriber falls behind while others make changes.
    /// </summary>
    public bool IsHidden => Name == HiddenName;

    /// <summary>Whether a <see cref="ChangeFilter"/> has hidden the change, or some of its rows.</summary>
    internal bool IsFiltered { get; set; }

    /// <summary>Whether a timer ran the command. Always false in typed format 1.</summary>
    public bool IsFromTimer => Cause == ChangeCause.Timer;

    /// <summary>The client that sent the command; null for timers, on chains without authorities, and in typed format 1.</summary>
    public ChangeCaller? Caller { get; internal set; }

    /// <summary>
    /// The rows that the change wrote or removed, ordered by table and key, without those that a <see cref="ChangeFilter"/> hides. Null
    /// after a migration that took several blocks, in typed format 1, and before format 5 if they exceed 1 MiB.
    /// </summary>
    public IReadOnlyList<RowChange>? Rows { get; internal set; }

    internal RowParts Parts { get; set; }

    internal ChangeCause Cause { get; set; }

    /// <summary>Whether the command is of this type.</summary>
    public bool Is<TCommand>([MaybeNullWhen(false)] out TCommand command)
    {
        var isOfType = Name == typeof(TCommand).Name;
        command = isOfType ? TypedJson.ReadLeniently<TCommand>(Command.Span) : default;
        return isOfType;
    }

    /// <summary>Whether the command is of this type. Also reads its response.</summary>
    public bool Is<TCommand, TAnswer>([MaybeNullWhen(false)] out TCommand command, [MaybeNullWhen(false)] out TAnswer answer)
        where TCommand : ICommand<TAnswer>
    {
        var isOfType = Is(out command);
        answer = isOfType ? TypedJson.ReadLeniently<TAnswer>(Answer.Span) : default;
        return isOfType;
    }
}

/// <summary>The client that caused a change. Any authority can issue any name, so only both together identify a client.</summary>
/// <param name="Authority">The <see cref="ClientGrant.Owner"/> of the client's grant: its member's id in hexadecimal.</param>
/// <param name="Name">The name in the grant.</param>
public sealed record ChangeCaller(string Authority, string Name)
{
    /// <summary>The member's permanent id, like <see cref="ClientGrant.Owner"/>. It is the same as <see cref="Authority"/>.</summary>
    public string Owner => Authority;

    /// <summary>The <see cref="ClientGrant.OwnerName"/> when the change was made; the id for changes from before typed format 4.</summary>
    public string OwnerName => ListedName ?? Authority;

    internal string? ListedName { get; init; }

    /// <summary>Whether both are the same client, whether or not its owner had a name yet.</summary>
    public bool Equals(ChangeCaller? other) => other is not null && Authority == other.Authority && Name == other.Name;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Authority, Name);

    /// <inheritdoc cref="ClientGrant.ToString"/>
    public override string ToString() => $"ChangeCaller {{ Authority = {Authority}, Name = {Name} }}";
}

/// <summary>
/// The subscriber cannot continue from its position. Read the state with <see cref="TypedClient.ReadWithNumberAsync"/>, and continue from
/// the returned position.
/// </summary>
public sealed class ChangesGoneException : HotStuffException
{
    private ChangesGoneException(string problem)
        : base($"{problem}: read the state with ReadWithNumberAsync, and continue at its position, or copy the tables with CopyAsync") =>
        Problem = problem;

    /// <summary>
    /// True if the chain lacks changes that the subscriber has seen, for example after a restore. False if it is too far behind.
    /// </summary>
    public bool IsOtherHistory { get; private init; }

    internal string Problem { get; }

    internal static ChangesGoneException Dropped(string wanted) => new($"the replicas no longer keep the changes {wanted}");

    internal static ChangesGoneException Ambiguous(long number) =>
        new($"the chain was restored or salvaged, so the number {number} may stand for another change") { IsOtherHistory = true };

    internal static ChangesGoneException OtherHistory(string finding) =>
        new($"{finding}, so it was restored from a backup or is another chain") { IsOtherHistory = true };
}
