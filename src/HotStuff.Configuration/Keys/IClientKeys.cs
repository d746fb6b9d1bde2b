namespace HotStuff.Crypto;

/// <summary>Verifies client session signatures with the keys that accompany commands. Thread-safe.</summary>
public interface IClientKeys
{
    /// <summary>Verifies a signature. Never throws on malformed input.</summary>
    bool Verify(ReadOnlySpan<byte> sessionKey, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature);
}
