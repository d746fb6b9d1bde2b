namespace HotStuff.Crypto;

/// <summary>Selects the connections that use TLS.</summary>
public enum TlsMode
{
    /// <summary>Encrypts remote connections, and local ones at the peer's request.</summary>
    Auto,

    /// <summary>Encrypts all connections, including local ones, and rejects plaintext.</summary>
    Required,

    /// <summary>Leaves outbound connections unencrypted. Inbound ones may use TLS.</summary>
    Off,
}
