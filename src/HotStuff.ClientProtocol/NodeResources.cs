namespace HotStuff.Client;

/// <summary>A node's resource usage since process start. CPU, memory and GC figures cover the whole process.</summary>
public sealed record NodeResources
{
    /// <summary>The user-mode part of <see cref="NodeStatus.CpuSeconds"/>, in seconds.</summary>
    public double CpuUserSeconds { get; init; }

    /// <summary>Peak resident memory, in bytes.</summary>
    public long RssPeakBytes { get; init; }

    /// <summary>Total garbage collection pause.</summary>
    public TimeSpan GcPause { get; init; }

    /// <summary>Garbage collections, of all generations.</summary>
    public long GcCount { get; init; }

    /// <summary>Bytes allocated on the managed heap.</summary>
    public long AllocatedBytes { get; init; }

    /// <summary>Bytes sent to replicas, including frame headers; 0 with DotNetty.</summary>
    public long PeerBytesSent { get; init; }

    /// <summary>Bytes received on the replica port; 0 with DotNetty.</summary>
    public long PeerBytesReceived { get; init; }

    /// <summary>Bytes sent to clients.</summary>
    public long ClientBytesSent { get; init; }

    /// <summary>Bytes received on the client port.</summary>
    public long ClientBytesReceived { get; init; }

    /// <summary>Disk flushes for safety records and their blocks. Each serves all pending writes. 0 unless durability is fsync.</summary>
    public long Flushes { get; init; }
}
