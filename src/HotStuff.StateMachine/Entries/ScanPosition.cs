namespace HotStuff.StateMachine;

/// <summary>Remembers where a scan continues, in a buffer that it reuses.</summary>
internal sealed class ScanPosition
{
    private byte[] _bytes = [];
    private int _length;

    /// <summary>The key to pass to the next seek.</summary>
    public ReadOnlySpan<byte> Bound => _bytes.AsSpan(0, _length);

    public void Set(ReadOnlySpan<byte> bound)
    {
        if (_bytes.Length <= bound.Length)
            _bytes = new byte[2 * (bound.Length + 1)];
        bound.CopyTo(_bytes);
        _length = bound.Length;
    }

    /// <summary>Moves past a key. A seek up includes its key, so it needs the lowest key above this one.</summary>
    public void Pass(ReadOnlySpan<byte> key, bool isDescending)
    {
        Set(key);
        if (!isDescending)
            _bytes[_length++] = 0;
    }
}
