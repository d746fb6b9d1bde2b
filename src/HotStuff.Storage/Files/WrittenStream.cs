namespace HotStuff.Storage;

/// <summary>A file whose errors are <see cref="IOException"/>s with its name and the cause. It does not own the file.</summary>
/// <remarks>A read or seek can fail like a write, because it writes the buffered bytes first.</remarks>
internal sealed class WrittenStream(FileStream file, string name) : Stream
{
    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => true;

    public override long Length => file.Length;

    public override long Position
    {
        get => file.Position;
        set => Seek(value, SeekOrigin.Begin);
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        try
        {
            return file.Read(buffer);
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            throw Named(problem);
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void WriteByte(byte value) => Write([value]);

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        try
        {
            file.Write(buffer);
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            throw Named(problem);
        }
    }

    public override long Seek(long offset, SeekOrigin origin)
    {
        Try(() => file.Seek(offset, origin));
        return file.Position;
    }

    public override void SetLength(long value) => Try(() => file.SetLength(value));

    public override void Flush() => Try(file.Flush);

    public void FlushToDisk() => Try(() => NewFile.Flush(file));

    private void Try(Action action)
    {
        try
        {
            action();
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            throw Named(problem);
        }
    }

    // The directory tells which disk is full, also for the temporary copy of a pipe.
    private IOException Named(Exception problem) => FileErrors.Of(name, $"write to {Path.GetDirectoryName(file.Name)}", problem);
}
