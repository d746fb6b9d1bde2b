using System.Buffers.Binary;
using System.Text;

namespace HotStuff.Typed;

/// <summary>
/// The first byte of a request (docs/internals/typed-encoding.md). Old and new binaries must interpret every byte sequence identically.
/// </summary>
internal enum RequestKind : byte
{
    Invalid = 0,

    /// <summary>A command with a request id that the client generated.</summary>
    Command = 1,

    /// <summary>A command with a request id that the caller supplied. Such ids are remembered longer.</summary>
    NamedCommand = 2,
    Query = 3,

    /// <summary>A command that only advances the time.</summary>
    Tick = 4,
    Changes = 5,

    /// <summary>See <see cref="OwnersQuery"/>. It is not a valid <see cref="Envelope"/>, so in a block all binaries reject it.</summary>
    Owners = 6,
}

/// <summary>The first byte of a response.</summary>
internal enum AnswerKind : byte
{
    Answer = 0,
    Refused = 1,
    NotUnderstood = 2,
    Failed = 3,
    TooLate = 4,
    RequestReused = 5,
    Denied = 6,

    /// <summary>
    /// The deadline is so far from the chain's time that an earlier attempt may have been forgotten, or a later attempt may still run.
    /// </summary>
    OutOfTime = 7,
    Gone = 8,

    /// <summary>The change feed has not reached the subscriber's position.</summary>
    NoSuchChange = 9,
    OtherHistory = 10,

    /// <summary>Precedes a response that was not stored. The command changed nothing, but another copy of it may still run.</summary>
    NotStored = 11,

    /// <summary>The command did not run, because its response could not be stored.</summary>
    NoRoom = 12,

    /// <summary>
    /// The request did not run, because a new version is migrating rows, overdue timers come first, or the block is full. Not stored, so
    /// the client retries.
    /// </summary>
    Migrating = 13,
}

/// <summary>
/// A request. Encoding: the kind; for commands, the request id (16) and deadline (8); and a call, which consists of the name's length (1),
/// the name and JSON.
/// </summary>
internal readonly ref struct Envelope
{
    public const int IdBytes = 16;

    public const int CommandBytes = 1 + IdBytes + 8;

    public RequestKind Kind { get; private init; }

    public ReadOnlySpan<byte> Id { get; private init; }

    /// <summary>The last block time at which the command may run, in Unix milliseconds.</summary>
    public long Deadline { get; private init; }

    /// <summary>The call, or the <see cref="PageRequest"/>, <see cref="PartRequest"/> or <see cref="RowsRequest"/>.</summary>
    public ReadOnlySpan<byte> Body { get; private init; }

    public bool IsCommand => Kind is RequestKind.Command or RequestKind.NamedCommand;

    public static byte[] Tick => [(byte)RequestKind.Tick];

    public static Envelope Read(ReadOnlySpan<byte> bytes) => (bytes.IsEmpty ? default : (RequestKind)bytes[0]) switch
    {
        RequestKind.Command or RequestKind.NamedCommand when bytes.Length > CommandBytes && IsCall(bytes[CommandBytes..]) => new()
        {
            Kind = (RequestKind)bytes[0],
            Id = bytes.Slice(1, IdBytes),
            Deadline = BinaryPrimitives.ReadInt64BigEndian(bytes[(1 + IdBytes)..]),
            Body = bytes[CommandBytes..],
        },
        RequestKind.Query when IsCall(bytes[1..]) => new() { Kind = RequestKind.Query, Body = bytes[1..] },
        RequestKind.Tick when bytes.Length == 1 => new() { Kind = RequestKind.Tick },
        RequestKind.Changes when PageRequest.IsLength(bytes.Length - 1) || PartRequest.Is(bytes[1..]) || RowsRequest.Is(bytes[1..]) =>
            new() { Kind = RequestKind.Changes, Body = bytes[1..] },
        _ => default,
    };

    public static byte[] Command(RequestKind kind, ReadOnlySpan<byte> id, long deadline, ReadOnlySpan<byte> call)
    {
        var bytes = new byte[CommandBytes + call.Length];
        bytes[0] = (byte)kind;
        id[..IdBytes].CopyTo(bytes.AsSpan(1));
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(1 + IdBytes), deadline);
        call.CopyTo(bytes.AsSpan(CommandBytes));
        return bytes;
    }

    public static byte[] Answer(AnswerKind kind, string text) => [(byte)kind, .. Encoding.UTF8.GetBytes(text)];

    public static byte[] WithDeadline(byte[] command, long deadline)
    {
        var read = Read(command);
        return Command(read.Kind, read.Id, deadline, read.Body);
    }

    /// <summary>Encodes a record as a call, for the given version of the rules.</summary>
    public static byte[] Call(object record, int version, JsonText text = JsonText.Escaped) => Call(record, new JsonRules(version), text);

    public static byte[] Call(object record, JsonRules rules, JsonText text) =>
        Call(record.GetType().Name, TypedJson.Write(record, TypedJson.In(rules).GetTypeInfo(record.GetType()), text));

    public static byte[] Call(string name, ReadOnlySpan<byte> json)
    {
        var bytes = Encoding.UTF8.GetBytes(name);
        return [checked((byte)bytes.Length), .. bytes, .. json];
    }

    public static ReadOnlySpan<byte> NameOf(ReadOnlySpan<byte> call) => call.Slice(1, call[0]);

    public static ReadOnlySpan<byte> JsonOf(ReadOnlySpan<byte> call) => call[(1 + call[0])..];

    public static bool IsCall(ReadOnlySpan<byte> call) => !call.IsEmpty && call.Length > call[0];

    /// <summary>Formats a request as human-readable text.</summary>
    public static string Describe(ReadOnlySpan<byte> bytes) => Read(bytes) switch
    {
        { Kind: RequestKind.Tick } => "the due timers",
        { Kind: RequestKind.Invalid or RequestKind.Changes } => "bytes that are no command",
        var request => Encoding.UTF8.GetString(request.Body[1..]),
    };

    /// <summary>Formats a response as human-readable text.</summary>
    public static string DescribeAnswer(ReadOnlySpan<byte> request, ReadOnlySpan<byte> answer) => (AnswerKind)answer[0] switch
    {
        AnswerKind.Answer => Encoding.UTF8.GetString(answer[(Read(request).Kind == RequestKind.Query ? 1 + 8 : 1)..]),
        AnswerKind.NotStored => DescribeAnswer(request, answer[1..]),
        var kind and (AnswerKind.TooLate or AnswerKind.OutOfTime) => $"{kind}",
        var kind => $"{kind} {Encoding.UTF8.GetString(answer[1..]).ReplaceLineEndings(" ")}".TrimEnd(),
    };
}
