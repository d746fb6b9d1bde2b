using System.Text;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>Why a replica calls the state machine. These numbers go over the wire.</summary>
internal enum CallKind
{
    Unknown = 0,

    /// <summary>Includes the ordered reads whose results are replicated state.</summary>
    Command = 1,
    Timer = 2,

    /// <summary>The new indexes, the migrations and <c>Begin</c> of a version. The name is its number.</summary>
    VersionStart = 3,

    /// <summary>A query, or an ordered read whose result is only sent.</summary>
    Query = 4,
    ChangeFeed = 5,

    /// <summary><see cref="IStateMachine.WhyDenied"/> for a command that is in no block yet.</summary>
    RightsCheck = 6,
}

/// <summary>What anyone may learn of a request that hangs. It has no arguments, because a status needs no rights.</summary>
/// <param name="Kind">Why it runs.</param>
/// <param name="Name">Empty if the state machine's requests have no names.</param>
/// <param name="Member">Empty without authorities, and for the state machine's own work.</param>
/// <param name="Height">Its block, or for a query the last executed one.</param>
internal sealed record NamedRequest(CallKind Kind, string Name, string Member, Height Height)
{
    public const int MaxWordLength = 64;

    public const string Manual = "\"A request hangs or crashes\" in docs/operate/faulty-rules.md";

    public string Name { get; } = Word(Name);

    public string Member { get; } = Word(Member);

    /// <summary>Whether no replicated state depends on it, so that a replica may leave it out.</summary>
    public bool IsRead => Kind is CallKind.Query or CallKind.ChangeFeed or CallKind.RightsCheck;

    private string Noun => Kind switch
    {
        CallKind.Command => "command",
        CallKind.Timer => "timer",
        CallKind.VersionStart => "start of version",
        CallKind.Query or CallKind.ChangeFeed => "query",
        CallKind.RightsCheck => "rights check for the command",
        _ => "request",
    };

    public bool HasName(ReadOnlySpan<byte> name) => Name == Word(Encoding.UTF8.GetString(name[..Math.Min(name.Length, MaxWordLength)]));

    /// <summary>Such as <c>the command Pay of beta at block 22</c>.</summary>
    public override string ToString() =>
        $"the {Noun}{(Name.Length > 0 ? $" {Name}" : "")}{(Member.Length > 0 ? $" of {Member}" : "")} at block {Height.Number}";

    // Clients and other replicas choose these texts, which must not hold a message for the operator.
    private static string Word(string text) =>
        string.Concat(text.Take(MaxWordLength).Select(letter => char.IsLetterOrDigit(letter) || letter is '_' or '-' ? letter : '?'));
}
