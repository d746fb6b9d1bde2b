using System.Buffers;

namespace HotStuff.StateMachine;

/// <summary>
/// A point-in-time snapshot, written in pieces between commands (<see cref="IStateMachine.BeginSnapshot"/>). Calls come from the thread
/// that applies commands. It is disposed when complete or abandoned.
/// </summary>
public interface IStateSnapshot : IDisposable
{
    /// <summary>
    /// Writes about <paramref name="bytes"/> more bytes, so that commands wait only briefly. Returns false after the last piece.
    /// </summary>
    bool WriteNext(IBufferWriter<byte> destination, int bytes);
}

/// <summary>The concatenation of several snapshots.</summary>
internal sealed class JoinedSnapshot(params IStateSnapshot[] parts) : IStateSnapshot
{
    private int _current;

    public bool WriteNext(IBufferWriter<byte> destination, int bytes)
    {
        if (_current < parts.Length && !parts[_current].WriteNext(destination, bytes))
            _current++;
        return _current < parts.Length;
    }

    public void Dispose() => Array.ForEach(parts, part => part.Dispose());
}

/// <summary>A snapshot buffered in memory. Pieces are released once written.</summary>
internal sealed class WrittenSnapshot : IStateSnapshot
{
    private ReadOnlySequence<byte> _rest;

    public WrittenSnapshot(Action<IBufferWriter<byte>> snapshot)
    {
        var buffer = new SegmentedBuffer();
        snapshot(buffer);
        _rest = buffer.Written;
    }

    public bool WriteNext(IBufferWriter<byte> destination, int bytes)
    {
        var next = _rest.Slice(0, Math.Min(bytes, _rest.Length));
        foreach (var memory in next)
            destination.Write(memory.Span);
        _rest = _rest.Slice(next.End);
        return !_rest.IsEmpty;
    }

    public void Dispose() => _rest = ReadOnlySequence<byte>.Empty;

    /// <exception cref="InvalidDataException">The stream exceeds the maximum array length.</exception>
    public static ReadOnlyMemory<byte> ReadToEnd(Stream snapshot)
    {
        using var bytes = new MemoryStream();
        var buffer = new byte[64 * 1024];
        while (snapshot.Read(buffer) is > 0 and var read)
        {
            if (bytes.Length + read > Array.MaxLength)
            {
                throw new InvalidDataException(
                    $"The snapshot is longer than {Array.MaxLength} bytes: the state machine must read it as a stream.");
            }

            bytes.Write(buffer, 0, read);
        }

        return bytes.GetBuffer().AsMemory(0, (int)bytes.Length);
    }
}
