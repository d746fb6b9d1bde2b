using Akka.Actor;

namespace HotStuff.Operator;

/// <summary>The commands' access to the process.</summary>
public sealed record OperatorContext
{
    internal OperatorContext(IManagedNode member, ILogControl log, Action kill) => (Member, Log, Kill) = (member, log, kill);

    /// <summary>The process, with or without a replica.</summary>
    internal IManagedNode Member { get; init; }

    internal ILogControl Log { get; init; }

    /// <summary>Kills the process without cleanup.</summary>
    internal Action Kill { get; init; }

    /// <summary>The replica's name, or <c>seed</c>.</summary>
    public string Name => Member is IOperatedNode node ? node.Self.ToString() : "seed";

    /// <summary>The chain's name; null without a replica.</summary>
    public string? Chain => (Member as IOperatedNode)?.Genesis.Chain;

    /// <summary>The chain id in hexadecimal digits; null without a replica.</summary>
    internal string? ChainId => (Member as IOperatedNode)?.Genesis.ChainId.Hash.ToString();

    /// <summary>Whether the process exits when its membership ends. Never with a replica, because any member can remove another.</summary>
    internal bool ExitsOnRemoval { get; init; }

    /// <summary>Finds the actor systems of the application that hosts the node. They may start later than the node.</summary>
    internal Func<IEnumerable<ActorSystem>> ApplicationSystems { get; init; } = () => [];

    internal IEnumerable<ActorSystem> AllSystems => Member.Systems.Union(ApplicationSystems());

    /// <summary>The node.</summary>
    /// <exception cref="CommandProblemException">There is no replica in the process.</exception>
    internal IOperatedNode Node => Member as IOperatedNode ?? throw new CommandProblemException("there is no replica in this process");
}

/// <summary>Thread-safe access to a process's log.</summary>
internal interface ILogControl
{
    /// <summary>Maximum past lines of <see cref="TailAsync"/>.</summary>
    const int MaxPast = 1000;

    /// <summary>The minimum level, one of <see cref="Levels"/>.</summary>
    string Level { get; set; }

    /// <summary>All levels, most verbose first.</summary>
    static IReadOnlyList<string> Levels { get; } = ["debug", "info", "warning", "error", "off"];

    /// <summary>Streams the last <paramref name="past"/> lines (0 to <see cref="MaxPast"/>), then new ones.</summary>
    IAsyncEnumerable<string> TailAsync(int past, CancellationToken cancellation = default);

    /// <summary>The last <paramref name="past"/> lines.</summary>
    IReadOnlyList<string> Peek(int past);

    /// <summary>Logs an operator's action.</summary>
    void Note(string line);
}
