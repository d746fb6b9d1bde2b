namespace HotStuff.Cluster;

/// <summary>A node's credentials that expire.</summary>
internal enum Expiring
{
    HttpCertificate,

    /// <summary>The certificate of the port for operator commands.</summary>
    CommandsCertificate,

    /// <summary>The grant with which the HTTP gateway gives commands.</summary>
    GatewayGrant,
}
