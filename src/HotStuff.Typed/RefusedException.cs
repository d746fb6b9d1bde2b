namespace HotStuff.Typed;

/// <summary>Why the state machine did not execute a request.</summary>
public enum RefusalKind
{
    /// <summary>The rules called <c>Refuse</c>, or the command broke a unique index or the storage quota.</summary>
    Refused,

    /// <summary>The current version of the rules lacks the request's type, one of its members, or one of its enum values.</summary>
    NotUnderstood,

    /// <summary>The method threw an exception. The replicas have logged it.</summary>
    Failed,

    /// <summary>The command was ordered after its deadline.</summary>
    TooLate,

    /// <summary>An earlier, different command had the same request identifier.</summary>
    RequestReused,
}

/// <summary>A request was definitely not executed, and changed nothing.</summary>
public sealed class RefusedException : HotStuffException
{
    /// <summary>The <see cref="Code"/> of a command that would take its member above the chain's storage quota.</summary>
    public const string StorageQuotaExceeded = StorageLedger.RefusalCode;

    internal RefusedException(RefusalKind kind, string code, string message, Exception? cause = null)
        : base(message, cause) => (Kind, Code) = (kind, code);

    /// <summary>The kind of refusal.</summary>
    public RefusalKind Kind { get; }

    /// <summary>The name of the enum value that the rules passed to <c>Refuse</c>; otherwise the name of <see cref="Kind"/>.</summary>
    public string Code { get; }

    /// <summary>The message that the rules passed to <c>Refuse</c>, if any. It may contain other users' text.</summary>
    public string? Detail { get; internal init; }

    /// <summary>The status for a web API, if the code is not one of the service's own.</summary>
    internal int? HttpStatus { get; init; }

    /// <summary>Whether another call with the same request identifier may still run.</summary>
    internal bool OtherCallMayRun { get; init; }

    /// <summary>Whether the active rules could not read the request at all, as opposed to finding a gap in it.</summary>
    internal bool IsUnknownToRules { get; init; }

    /// <summary>Whether the rules rejected the request with this code.</summary>
    public bool Is<TCode>(TCode code)
        where TCode : struct, Enum => Kind == RefusalKind.Refused && Code == code.ToString();
}
