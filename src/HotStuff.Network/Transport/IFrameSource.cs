namespace HotStuff.Cluster;

/// <summary>A frame's connection, for feedback after verification. Thread-safe.</summary>
internal interface IFrameSource
{
    /// <summary>Counts a violation. Repeated violations close the connection.</summary>
    void Refuse(TransportRefusal reason);

    /// <summary>Marks the connection as authenticated.</summary>
    void Prove();
}
