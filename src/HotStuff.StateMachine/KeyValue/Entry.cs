namespace HotStuff.StateMachine;

/// <summary>A key and its value.</summary>
internal sealed class Entry(byte[] key, byte[] value)
{
    public byte[] Key { get; } = key;

    public byte[] Value { get; private set; } = value;

    public void Set(ReadOnlySpan<byte> value)
    {
        if (value.Length == Value.Length)
            value.CopyTo(Value);
        else
            Value = value.ToArray();
    }
}
