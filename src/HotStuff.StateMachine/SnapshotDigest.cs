using System.Buffers;
using System.Security.Cryptography;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>Streaming SHA-256 of a snapshot: the simplest sound <see cref="IStateMachine.Digest"/>.</summary>
internal static class SnapshotDigest
{
    /// <summary>The digest of the bytes that <paramref name="snapshot"/> writes.</summary>
    public static Digest Of(Action<IBufferWriter<byte>> snapshot)
    {
        using var writer = new HashingWriter();
        snapshot(writer);
        return writer.Finish();
    }

    private sealed class HashingWriter : IBufferWriter<byte>, IDisposable
    {
        private const int BufferSize = 64 * 1024;

        private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        private readonly ArrayBufferWriter<byte> _buffer = new(BufferSize);

        public Digest Finish()
        {
            Flush();
            Span<byte> digest = stackalloc byte[Digest.Size];
            _hash.GetHashAndReset(digest);
            return new Digest(digest);
        }

        public void Advance(int count) => _buffer.Advance(count);

        public Memory<byte> GetMemory(int sizeHint = 0)
        {
            if (_buffer.FreeCapacity < Math.Max(sizeHint, 1))
                Flush();
            return _buffer.GetMemory(sizeHint);
        }

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

        public void Dispose() => _hash.Dispose();

        private void Flush()
        {
            _hash.AppendData(_buffer.WrittenSpan);
            _buffer.ResetWrittenCount();
        }
    }
}
