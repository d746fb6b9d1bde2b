using HotStuff.ClientProtocol;

namespace HotStuff.Client.Sessions;

/// <summary>The size limits of commands and batches in the client's epoch. Only <see cref="MaxCommandBytes"/> is thread-safe.</summary>
internal sealed class BatchLimits(ClientOptions options, EpochLinks first)
{
    private volatile int _maxCommandBytes = first.Configuration.Limits.MaxCommandBytes;

    public int MaxCommandBytes => _maxCommandBytes;

    public int MaxBatchCommands { get; private set; } = options.MaxBatchCommands;

    public int MaxBatchBytes { get; private set; } = options.MaxBatchBytes;

    /// <summary>
    /// Reads the limits of an epoch and of its connected replicas. The batch limits are capped by the options and, if possible, lie within
    /// the range of the values that honest replicas report.
    /// </summary>
    public void Update(EpochLinks replicas)
    {
        var welcomes = replicas.All.Select(link => link.Welcome).OfType<Welcome>().ToArray();
        var limits = replicas.Configuration.Limits;
        var maxFaulty = replicas.Committee.MaxFaulty;
        _maxCommandBytes = limits.MaxCommandBytes;
        var maxCommands = Math.Min(options.MaxBatchCommands, limits.MaxBlockCommands);
        var maxBytes = Math.Min(options.MaxBatchBytes, limits.MaxBlockBytes);
        MaxBatchCommands = Agreed(welcomes.Select(stated => stated.MaxBatchCommands), maxCommands, maxFaulty);
        MaxBatchBytes = Agreed(welcomes.Select(stated => stated.MaxBatchBytes), maxBytes, maxFaulty);
    }

    private static int Agreed(IEnumerable<uint> stated, int wanted, int maxFaulty)
    {
        var ascending = stated.Order().ToArray();
        if (ascending.Length == 0)
            return wanted;
        var middle = ascending[Math.Min(maxFaulty, Math.Max(0, ascending.Length - 1 - maxFaulty))];
        return (int)Math.Clamp(middle, 1, (uint)wanted);
    }
}
