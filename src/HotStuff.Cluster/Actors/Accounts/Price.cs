using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster.Gateway;

/// <summary>What work costs a replica, in seconds. Only execution is measured; the other prices are typical values.</summary>
internal static class Price
{
    /// <summary>The messages, signatures and fsync of one view.</summary>
    public const double Block = 1200e-6;

    /// <summary>A request that one replica answers by itself.</summary>
    public const double Request = 200e-6;

    /// <summary>A batch's signature, its forwarding and its reply.</summary>
    public const double Batch = 400e-6;

    /// <summary>Also what a session pays for a batch that it could have filled, or that conflicts with another.</summary>
    public const double FullBatch = 3000e-6;

    private const double Command = 1e-6;
    private const double Byte = Command / 128;
    private const double Receipt = 10e-6;
    private const double Query = 20e-6;
    private const double Trace = 5e-6;

    public static double Of(CommandBatch batch) => Batch + (Command * batch.Count) + (Byte * batch.Encoded.Length);

    /// <summary>Each reply builds its receipts again.</summary>
    public static double Of(BatchResults results) =>
        (Byte * results.Encoded.Length) + (results.MarkedBatch is null ? 0 : Receipt * results.Count);

    public static double OfQuery(long bytes, TimeSpan execution, bool isSigned) =>
        (isSigned ? Request : Query) + (Byte * bytes) + execution.TotalSeconds;

    /// <summary>The context is only parsed. Honest clients send many, because they cannot see who else uses the budget.</summary>
    public static double OfDroppedTrace(long bytes) => Trace + (Byte * bytes);

    public static double OfRequest(long bytes) => Request + (Byte * bytes);
}

/// <summary>What a committed batch has cost.</summary>
/// <param name="Ordering">The price of the batch itself.</param>
/// <param name="Execution">The measured time, and the price of the results.</param>
/// <param name="Owner">The owner of the session's grant, if that is valid.</param>
/// <param name="IsReplay">Whether the batch had run before. Any leader can repeat a batch, so its client does not pay.</param>
internal readonly record struct Bill(double Ordering, double Execution, string? Owner = null, bool IsReplay = false)
{
    /// <inheritdoc cref="ReplicatedState.HistoryPayerOf"/>
    public string? HistoryPayer { get; init; }
}
