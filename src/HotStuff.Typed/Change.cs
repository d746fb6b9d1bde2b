using System.Diagnostics.CodeAnalysis;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>
/// An item of the change feed: a command that wrote to a table or set a timer, with its response. Commands run by timers are included.
/// </summary>
public sealed class Change
{
    internal Change()
    {
    }

    /// <summary>The change's sequence number. Numbers are consecutive and start at 1.</summary>
    public long Number { get; internal init; }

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

/// <summary>
/// The replicas no longer retain the next change. Read the state with <see cref="TypedClient.ReadWithNumberAsync"/>, and continue from the
/// returned change number.
/// </summary>
public sealed class ChangesGoneException : HotStuffException
{
    internal ChangesGoneException(string wanted)
        : base($"the replicas no longer keep the changes {wanted}: read the state with ReadWithNumberAsync, and continue after its number")
    {
    }
}
