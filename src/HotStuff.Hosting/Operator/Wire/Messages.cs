using System.Text.Json.Serialization;

namespace HotStuff.Operator;

/// <summary>A frame from operator to node.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
[JsonDerivedType(typeof(Hello), "hello")]
[JsonDerivedType(typeof(Run), "run")]
internal abstract record CallerMessage
{
    public const int CurrentVersion = 1;

    public const int MaxWords = 64;

    /// <summary>The first message of a connection. It is repeated with the proof for a <see cref="TokenChallenge"/>.</summary>
    public sealed record Hello(int Version, string? Token) : CallerMessage;

    /// <summary>A command.</summary>
    public sealed record Run(string?[] Words) : CallerMessage;
}

/// <summary>A frame from node to operator.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
[JsonDerivedType(typeof(Welcome), "welcome")]
[JsonDerivedType(typeof(Result), "result")]
[JsonDerivedType(typeof(Line), "line")]
[JsonDerivedType(typeof(End), "end")]
[JsonDerivedType(typeof(Refusal), "refusal")]
internal abstract record NodeMessage
{
    /// <summary>The answer to a Hello.</summary>
    public sealed record Welcome(string Name, string? Chain, string Version, string? ChainId = null) : NodeMessage;

    /// <summary>A command's result.</summary>
    public sealed record Result(CommandResult Answer) : NodeMessage;

    /// <summary>A streamed line.</summary>
    public sealed record Line(string Text) : NodeMessage;

    /// <summary>The end of a stream.</summary>
    public sealed record End : NodeMessage;

    /// <summary>A one-line error. After one with a challenge, the caller may send one more Hello.</summary>
    public sealed record Refusal(
        string Message,
        bool IsUsage,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] TokenChallenge? Challenge = null) : NodeMessage;
}
