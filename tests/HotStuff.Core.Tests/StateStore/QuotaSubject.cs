using System.Globalization;
using System.Text;
#pragma warning disable IDE0005 // The benchmarks compile this file too, without the global using.
using HotStuff.StateMachine;
#pragma warning restore IDE0005
using HotStuff.StateMachine.Events;
using HotStuff.Typed;

namespace HotStuff.StateStore.Tests;

/// <summary>Writes and deletes numbered items in one of the three state machines that have a storage quota.</summary>
internal sealed class QuotaSubject(string kind, Func<DateTimeOffset> now)
{
    private int _requests;

    public static WireWriter Event(EventOperation operation, string name) => new WireWriter().Number((long)operation).Text("s").Text(name);

    public IStateMachine NewMachine() => kind switch { "kv" => new KeyValueStore(), "events" => new EventStore(), _ => new Notebook() };

    /// <summary>The event store accepts only the first write of an item.</summary>
    public byte[] Write(int item, int bytes) => kind switch
    {
        "kv" => KeyValueCommand.Put(KeyOf(item), new byte[bytes]),
        "events" => Event(EventOperation.Append, NameOf(item)).Text("w").Number(0).Text("").Number(0)
            .Bytes(new WireWriter().Number(1).Tags(["t"]).Bytes(new byte[bytes]).Span).Span.ToArray(),
        _ => Call(new WriteNote(item, new string('x', bytes))),
    };

    public byte[] Delete(int item) => kind switch
    {
        "kv" => KeyValueCommand.Delete(KeyOf(item)),
        "events" => Event(EventOperation.Delete, NameOf(item)).Number(1).Span.ToArray(),
        _ => Call(new RemoveNote(item)),
    };

    /// <summary>One of the state machine's other ways to write.</summary>
    public byte[] Other(int item, int bytes) => (kind, bytes % 3) switch
    {
        ("kv", 0) => KeyValueCommand.Increment(KeyOf(item), bytes),
        ("kv", _) => KeyValueCommand.PutIfAbsent(KeyOf(item), new byte[bytes]),
        ("events", 0) => Event(EventOperation.Upload, NameOf(item)).Number(bytes).Bytes(new byte[bytes]).Span.ToArray(),
        ("events", 1) => Event(EventOperation.Discard, NameOf(item)).Span.ToArray(),
        ("events", _) => Event(EventOperation.SaveSnapshot, NameOf(item)).Number(1).Number(0)
            .Text(NameOf(-++_requests)).Number(0).Bytes(new byte[bytes]).Span.ToArray(),
        _ => Call(new PadLater(item, bytes)),
    };

    public bool IsRefusal(ReadOnlyMemory<byte> result) => kind switch
    {
        "kv" => KeyValueResult.TryRead(result)?.Status == KeyValueStatus.QuotaExceeded,
        "events" => result.Span is [(byte)EventStatus.QuotaExceeded],
        _ => result.Span.StartsWith("\u0001StorageQuotaExceeded\n"u8),
    };

    public bool IsSuccess(ReadOnlyMemory<byte> result) => result.Span[0] == (kind == "events" ? (byte)EventStatus.Ok : 0);

    public byte[] Call(object command) => Envelope.Command(
        RequestKind.Command,
        [.. BitConverter.GetBytes(Interlocked.Increment(ref _requests)), .. new byte[12]],
        now().AddHours(1).ToUnixTimeMilliseconds(),
        Envelope.Call(command, TypedJson.Latest));

    private static string NameOf(int item) => item.ToString(CultureInfo.InvariantCulture);

    private static byte[] KeyOf(int item) => Encoding.ASCII.GetBytes(NameOf(item));
}

internal sealed record WriteNote(int Id, string Text) : ICommand<bool>;

internal sealed record RemoveNote(int Id) : ICommand<bool>;

internal sealed record MoveNote(int From, int To) : ICommand<bool>;

internal sealed record PadLater(int Id, int Length) : ICommand<bool>;

internal sealed record PadNote(int Id, int Length) : ICommand<bool>;

internal sealed class Notebook : TypedStateMachine
{
    private static readonly TableIndex<int, string> ByLength = new("length", text => text.Length);

    private readonly Table<int, string> _notes = new("notes", ByLength);

    public bool Apply(WriteNote note) => (_notes[note.Id] = note.Text).Length > 0;

    public bool Apply(RemoveNote note) => _notes.Remove(note.Id);

    public bool Apply(MoveNote move) => Apply(new WriteNote(move.To, _notes[move.From])) && _notes.Remove(move.From);

    public bool Apply(PadNote pad) => Apply(new WriteNote(pad.Id, new string('x', pad.Length)));

    public bool Apply(PadLater pad)
    {
        Schedule(Now, new PadNote(pad.Id, pad.Length));
        return true;
    }
}
