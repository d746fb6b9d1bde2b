namespace HotStuff.Consensus;

/// <summary>Unchecked input, which the protocol does not accept.</summary>
/// <param name="Value">Claimed value.</param>
internal readonly record struct Unverified<T>(T Value)
    where T : class;

/// <summary>
/// Input with checked signatures, certificates and bounds. Only HotStuff.Crypto constructs it, as a test enforces. Some schemes defer
/// checking shares until they are combined.
/// </summary>
internal sealed class Verified<T>
    where T : class
{
    internal Verified(T value) => Value = value;

    /// <summary>Checked value.</summary>
    public T Value { get; }

    public override string ToString() => Value.ToString() ?? typeof(T).Name;
}
