using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Gateway;

/// <summary>Holds each member's batches until its account has credit and its window has room. Its sessions take turns by cost.</summary>
/// <remarks>
/// Consensus orders commands faster than they execute, and the order is final. So the window keeps a backlog here, where others need not
/// wait behind it.
/// </remarks>
internal sealed class BatchQueue(Accounts accounts, TimeProvider time, Action<ReplicaEvent.CommandsArrived> order)
{
    // About half of the consensus mailbox's default capacity.
    private const int MaxBatchesAlone = 1024;
    private const int MaxBatches = 256;

    // The depth of the consensus pipeline.
    private const int MaxBlocks = 6;

    // Seconds, for all gateways together. It exceeds the consensus latency, so that execution never runs out of work.
    private const double MaxExecution = 0.25;

    // Seconds of execution for one batch.
    private const double MaxCheap = 0.001;

    // A batch may be lost, so it leaves the window after this time.
    private static readonly TimeSpan MaxInWindow = TimeSpan.FromSeconds(5);

    // Retries, which consensus may hold for a view timeout, and expensive batches have windows of their own, so that they block no others.
    private readonly Dictionary<Payer, List<Window>> _windows = [];

    // These members get credit in portions, because batches that go together share their messages and replies.
    private readonly HashSet<Payer> _withoutCredit = [];

    public required ProtocolLimits Limits { get; set; }

    /// <summary>Whether a batch waits for credit, which comes with time.</summary>
    public bool AwaitsCredit => _withoutCredit.Count > 0;

    /// <summary>Queues a batch. One that consensus already has is submitted again, since a full mailbox may have dropped it.</summary>
    public void Add(GatewayBatch batch)
    {
        if (batch.AdmittedAt is not null)
            order(new([batch.Batch], IsForwarded: false) { IsRetry = batch.IsRetry });
        if (batch.Place is not null)
            return;
        var member = accounts.PayerOf(batch.Batch.Client);
        var windows = CollectionsMarshal.GetValueRefOrAddDefault(_windows, member, out _) ??= [];
        var kind = (batch.IsRetry, IsExpensive: batch.Client.ExpectedTimeOf(batch.Batch.Count) > MaxCheap);
        if (windows.Find(known => known.Kind == kind) is not { } window)
            windows.Add(window = new() { Kind = kind });
        batch.Place = (window, new(batch));
        window.Waiting.Add(batch.Batch.Client, batch.Place.Value.Entry);
        Admit(member);
    }

    /// <summary>Makes this gateway responsible for a batch that it had so far received only as a retry.</summary>
    public void TakeOver(GatewayBatch batch)
    {
        batch.IsRetry = false;
        if (batch.Place is null)
            return;
        Remove(batch);
        (batch.Place, batch.AdmittedAt) = (null, null);
        Add(batch);
    }

    /// <summary>Takes a batch out of its queue or window.</summary>
    public static void Remove(GatewayBatch batch)
    {
        if (batch.Place is not var (window, entry))
            return;
        // The entry may stay in the queue for a long time, and must not retain the batch.
        entry.Value = null;
        window.InFlight.Remove(batch, out var load);
        window.Load -= load;
    }

    public void RemoveIfLost(GatewayBatch batch)
    {
        if (batch.AdmittedAt is { } since && time.GetElapsedTime(since) >= MaxInWindow)
            Remove(batch);
    }

    public void RenewCredit() => _withoutCredit.Clear();

    public void AdmitWaiting()
    {
        foreach (var member in _windows.Keys)
            Admit(member);
    }

    private void Admit(Payer member)
    {
        var (windows, waiting, inFlight) = (_windows[member], 0, 0);
        // The window that has waited longest goes first, so that none takes all the credit.
        windows.Sort((one, other) => one.AdmittedAt.CompareTo(other.AdmittedAt));
        foreach (var window in windows)
        {
            if (window.Waiting.Count > 0 && !_withoutCredit.Contains(member) && Fill(member, window) is { IsEmpty: false } admitted)
                order(new(admitted, IsForwarded: false) { IsRetry = window.Kind.IsRetry });
            (waiting, inFlight) = (waiting + window.Waiting.Count, inFlight + window.InFlight.Count);
        }

        accounts.SetBatches(member, waiting, inFlight);
        if (waiting + inFlight == 0)
            _windows.Remove(member);
    }

    private ImmutableArray<CommandBatch> Fill(Payer member, Window window)
    {
        var admitted = ImmutableArray.CreateBuilder<CommandBatch>();
        while (window is { Waiting.Count: > 0, Load: < 1 } && accounts.HasCredit(member))
        {
            var (client, entry) = window.Waiting.Next();
            var cost = 0.0;
            if (entry.Value is { Batch: var batch } held)
            {
                var execution = held.Client.ExpectedTimeOf(batch.Count);
                cost = Price.Of(batch) + execution;
                accounts.ChargeAdmission(member, Price.Of(batch), held.Client.Pending.Count);
                window.Load += window.InFlight[held] = LoadOf(member, batch, execution);
                held.AdmittedAt = window.AdmittedAt = time.GetTimestamp();
                admitted.Add(batch);
            }

            window.Waiting.Charge(client, TimeSpan.FromSeconds(cost));
        }

        if (window is { Waiting.Count: > 0, Load: < 1 })
            _withoutCredit.Add(member);
        return admitted.DrainToImmutable();
    }

    /// <summary>The part of a window that a batch takes.</summary>
    private double LoadOf(Payer member, CommandBatch batch, double execution)
    {
        var blocks = Math.Max((double)batch.Count / Limits.MaxBlockCommands, (double)batch.Encoded.Length / Limits.MaxBlockBytes);
        var size = accounts.HasRivals(member) ? Math.Max(1.0 / MaxBatches, blocks / MaxBlocks) : 1.0 / MaxBatchesAlone;
        return Math.Max(size, execution * accounts.Gateways * _windows.Count / MaxExecution);
    }

    internal sealed class Window
    {
        public required (bool IsRetry, bool IsExpensive) Kind { get; init; }

        public FairQueue<ClientId, StrongBox<GatewayBatch?>> Waiting { get; } = new(entry => entry.Value is null);

        public Dictionary<GatewayBatch, double> InFlight { get; } = [];

        public double Load { get; set; }

        public long AdmittedAt { get; set; }
    }
}
