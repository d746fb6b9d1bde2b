using System.Buffers.Binary;
using System.Text;

namespace HotStuff.Typed;

/// <summary>
/// The first byte of a request (docs/versions.md, "Formats"). Old and new binaries must interpret every byte sequence identically.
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
}

/// <summary>
/// A request. Encoding: the kind; for commands, the request id (16) and deadline (8); and a call, which consists of the name's length (1),
/// the name and JSON.
/// </summary>
internal readonly ref struct Envelope
{
    public const int IdBytes = 16;

    private const int CommandBytes = 1 + IdBytes + 8;

    public RequestKind Kind { get; private init; }

    public ReadOnlySpan<byte> Id { get; private init; }

    /// <summary>The last block time at which the command may run, in Unix milliseconds.</summary>
    public long Deadline { get; private init; }

    /// <summary>The call, or the <see cref="PageRequest"/>.</summary>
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
        RequestKind.Changes when bytes.Length == 1 + PageRequest.Bytes => new() { Kind = RequestKind.Changes, Body = bytes[1..] },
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

    /// <summary>Encodes a record as a call, for the given version of the rules.</summary>
    public static byte[] Call(object record, int version)
    {
        var name = Encoding.UTF8.GetBytes(record.GetType().Name);
        return [checked((byte)name.Length), .. name, .. TypedJson.Write(record, TypedJson.In(version).GetTypeInfo(record.GetType()))];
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
        var kind => $"{kind} {Encoding.UTF8.GetString(answer[1..])}".TrimEnd(),
    };
}

/// <summary>
/// Requests the changes after a change number, between two heights. All replicas that have reached <paramref name="UpTo"/> return the same
/// page of results.
/// </summary>
/// <param name="After">The last change number that the subscriber has; negative to start at the height <paramref name="From"/>.</param>
/// <param name="From">The lowest height.</param>
/// <param name="UpTo">The highest height.</param>
internal readonly record struct PageRequest(long After, long From, long UpTo)
{
    public const int Bytes = 3 * 8;

    public static PageRequest Read(ReadOnlySpan<byte> body)
    {
        var reader = new Consensus.CanonicalReader(body);
        return new PageRequest(reader.Int64(), reader.Int64(), reader.Int64());
    }

    public byte[] Write()
    {
        var bytes = new byte[1 + Bytes];
        var writer = new Consensus.CanonicalWriter(bytes);
        writer.Byte((byte)RequestKind.Changes);
        writer.Int64(After);
        writer.Int64(From);
        writer.Int64(UpTo);
        return bytes;
    }
}
