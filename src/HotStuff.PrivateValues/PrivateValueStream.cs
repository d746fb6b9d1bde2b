namespace HotStuff.PrivateValues;

/// <summary>The bytes of a private value, which match its commitment. The stream can seek, and cannot write.</summary>
public sealed class PrivateValueStream : Stream
{
    private readonly Stream _file;
    private readonly long _start;

    /// <summary>Takes ownership of a file that is positioned at the value's salt.</summary>
    internal PrivateValueStream(Stream file, int length)
    {
        var salt = new byte[Commitment.SaltBytes];
        file.ReadExactly(salt);
        (_file, _start, Length, Salt) = (file, file.Position, length, salt);
    }

    /// <summary>Lets a third party verify the value against its commitment. Keep it as secret as the value.</summary>
    public ReadOnlyMemory<byte> Salt { get; }

    /// <inheritdoc/>
    public override bool CanRead => _file.CanRead;

    /// <inheritdoc/>
    public override bool CanSeek => _file.CanSeek;

    /// <inheritdoc/>
    public override bool CanWrite => false;

    /// <inheritdoc/>
    public override long Length { get; }

    /// <inheritdoc/>
    public override long Position
    {
        get => _file.Position - _start;
        set
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value);
            _file.Position = checked(_start + value);
        }
    }

    /// <inheritdoc/>
    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <inheritdoc/>
    public override int Read(Span<byte> buffer) => _file.Read(buffer[..Available(buffer.Length)]);

    /// <inheritdoc/>
    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <inheritdoc/>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _file.ReadAsync(buffer[..Available(buffer.Length)], cancellationToken);

    /// <inheritdoc/>
    public override long Seek(long offset, SeekOrigin origin) =>
        Position = offset + origin switch { SeekOrigin.Current => Position, SeekOrigin.End => Length, _ => 0 };

    /// <inheritdoc/>
    public override void Flush()
    {
    }

    /// <inheritdoc/>
    public override void SetLength(long value) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _file.Dispose();
        base.Dispose(disposing);
    }

    private int Available(int wanted) => (int)Math.Clamp(Length - Position, 0, wanted);
}
