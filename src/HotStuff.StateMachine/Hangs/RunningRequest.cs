using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// Marks the request that the state machine is running. One thread marks, and any may read. If the memory is a mapped file, other
/// processes can read it too, even after a stack overflow or a kill.
/// </summary>
/// <remarks>Every request is marked, so marking allocates nothing, takes no lock and reads no clock.</remarks>
internal sealed class RunningRequest(Memory<byte> memory)
{
    /// <summary>The size of the memory. A tool may read another version's file, so another layout needs another size.</summary>
    public const int Bytes = 2048;

    private const int MaxArgumentBytes = 400;
    private const long SlotMask = 3;

    // The grant whose owner is in the memory.
    private ClientGrant? _grant;

    /// <summary>The low bits of a stamp. The others count the changes.</summary>
    internal enum Slot
    {
        None,
        Client,
        Own,
    }

    /// <summary>Differs for each request that runs, and is 0 while none does.</summary>
    public long Stamp => Volatile.Read(ref Marks.Stamp) is var stamp && (stamp & SlotMask) != 0 ? stamp : 0;

    /// <summary>Identifies the build of the state machine that marks.</summary>
    public Guid Program
    {
        get => Marks.Program;
        init => Marks.Program = value;
    }

    private ref Layout Marks => ref MemoryMarshal.AsRef<Layout>(memory.Span);

    public static RunningRequest InMemory() => new(new byte[Bytes]);

    /// <summary>Marks a client's request until the scope is disposed.</summary>
    public Scope Begin(CallKind kind, Height height, ClientGrant? grant, scoped in RequestText text, uint fingerprint)
    {
        ref var marks = ref Marks;
        if (!ReferenceEquals(grant, _grant))
        {
            _grant = grant;
            marks.Owner.Write(grant?.Owner);
            marks.OwnerName.Write(grant?.OwnerName);
        }

        marks.Fingerprint = fingerprint;
        marks.Client.Write(kind, height, text);
        return new Scope(ref marks.Stamp, Slot.Client);
    }

    /// <summary>Marks a timer or the start of a version, so that the client's request that has triggered it is not blamed.</summary>
    public Scope BeginOwn(CallKind kind, Height height, RequestText text)
    {
        ref var marks = ref Marks;
        marks.Own.Write(kind, height, text);
        return new Scope(ref marks.Stamp, Slot.Own);
    }

    /// <summary>Records that a request hangs. It has no effect if that request has returned.</summary>
    public void MarkHung(long stamp) => Volatile.Write(ref Marks.HungStamp, stamp);

    /// <summary>Null unless one request runs throughout this call. The memory may hold any bytes.</summary>
    public RequestMark? Read(OwnerNames? names = null)
    {
        var (stamp, copy) = (Stamp, Marks);
        Interlocked.MemoryBarrier();
        if (stamp == 0 || stamp != Stamp)
            return null;
        var (call, owner, member) = (Slot)(stamp & SlotMask) == Slot.Client
            ? (copy.Client, copy.Owner.ToString(), copy.OwnerName.ToString())
            : (copy.Own, "", "");
        var request = new NamedRequest(call.Kind, call.Name, names?.Of(owner) ?? member, new Height(Math.Max(0, call.Height)));
        return new RequestMark(request, owner, copy.Fingerprint, call.Arguments, IsHung: copy.HungStamp == stamp);
    }

    /// <summary>Disposal restores the mark of the enclosing request, if any. The default value marks nothing.</summary>
    internal readonly ref struct Scope
    {
        private readonly ref long _stamp;
        private readonly Slot _outer;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public Scope(ref long stamp, Slot slot)
        {
            _stamp = ref stamp;
            _outer = (Slot)(stamp & SlotMask);
            Enter(slot);
        }

        public void Dispose()
        {
            if (!Unsafe.IsNullRef(ref _stamp))
                Enter(_outer);
        }

        private void Enter(Slot slot) => Volatile.Write(ref _stamp, (_stamp | SlotMask) + 1 + (long)slot);
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct Layout
    {
        public long Stamp;
        public long HungStamp;
        public uint Fingerprint;
        public Call Client;
        public Call Own;
        public Word Owner;
        public Word OwnerName;
        public Guid Program;
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct Call
    {
        public long Height;
        public CallKind Kind;
        private int _nameLength;
        private int _argumentsLength;
        private WordBuffer<byte> _name;
        private ArgumentBuffer _arguments;

        public readonly string Name => Encoding.UTF8.GetString(Start<byte>(_name, _nameLength));

        public readonly string Arguments => RequestMark.Show(Start<byte>(_arguments, _argumentsLength));

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public void Write(CallKind kind, Height height, in RequestText text)
        {
            (Kind, Height, _nameLength, _argumentsLength) = (kind, height.Number, text.Name.Length, text.Arguments.Length);
            Start(text.Name, NamedRequest.MaxWordLength).CopyTo(_name);
            Start(text.Arguments, MaxArgumentBytes + 1).CopyTo(_arguments);
        }
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct Word
    {
        private int _length;
        private WordBuffer<char> _letters;

        public void Write(ReadOnlySpan<char> text)
        {
            _length = text.Length;
            Start(text, NamedRequest.MaxWordLength).CopyTo(_letters);
        }

        public override readonly string ToString() => new(Start<char>(_letters, _length));
    }

    [InlineArray(NamedRequest.MaxWordLength)]
    private struct WordBuffer<T>
    {
        private T _first;
    }

    // One more byte shows that the arguments are cut off.
    [InlineArray(MaxArgumentBytes + 1)]
    private struct ArgumentBuffer
    {
        private byte _first;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ReadOnlySpan<T> Start<T>(ReadOnlySpan<T> items, int length) => (uint)length < items.Length ? items[..length] : items;
}

/// <summary>The parts of a request that all of its retries share.</summary>
internal readonly ref struct RequestText(ReadOnlySpan<byte> name, ReadOnlySpan<byte> arguments)
{
    public ReadOnlySpan<byte> Name { get; } = name;

    public ReadOnlySpan<byte> Arguments { get; } = arguments;
}

/// <summary>A running request, as the replica's own operator may see it.</summary>
/// <param name="Request">The part that anyone may see.</param>
/// <param name="Owner">The id of its member, or empty.</param>
/// <param name="Fingerprint">Identifies a read among those of its member.</param>
/// <param name="Arguments">The start of the arguments, safe to print.</param>
/// <param name="IsHung">Whether a <see cref="HangDetector"/> has reported it.</param>
internal sealed record RequestMark(NamedRequest Request, string Owner, uint Fingerprint, string Arguments, bool IsHung)
{
    public static string Show(ReadOnlySpan<byte> arguments) => arguments.IsEmpty ? "" : Explanations.Of(arguments);

    public override string ToString() => Arguments.Length > 0 ? $"{Request} ({Arguments})" : $"{Request}";
}
