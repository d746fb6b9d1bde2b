namespace HotStuff.Cluster;

/// <summary>The port for operator commands.</summary>
/// <param name="Enabled">Whether the node listens there.</param>
/// <param name="Host">The name or address to listen on. Remote access requires a token or mutual TLS.</param>
/// <param name="Port">The port; 0: the genesis file's.</param>
/// <param name="TokenFile">A file with the token that callers must show; null: none.</param>
/// <param name="CertificateFile">The node's certificate in PEM, for TLS; null: no TLS.</param>
/// <param name="CertificateKeyFile">The certificate's private key in PEM.</param>
/// <param name="TrustedCertificatesFile">Certificates in PEM, one of which must have signed a caller's; null: callers need none.</param>
public sealed record CommandSettings(
    bool Enabled,
    string Host,
    int Port,
    string? TokenFile,
    string? CertificateFile,
    string? CertificateKeyFile,
    string? TrustedCertificatesFile);
