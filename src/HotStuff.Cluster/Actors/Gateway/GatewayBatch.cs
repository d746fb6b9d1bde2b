using System.Runtime.CompilerServices;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Gateway;

/// <summary>A batch that a gateway has accepted and not yet answered. Times are TimeProvider timestamps.</summary>
internal sealed class GatewayBatch(CommandBatch batch, GatewayClient client, Payer sender, long arrivedAt)
{
    /// <summary>The copy that is valid the longest. All copies have the same commands.</summary>
    public CommandBatch Batch { get; set; } = batch;

    public GatewayClient Client => client;

    /// <summary>Whose share of the <see cref="PendingLimit"/> the batch uses.</summary>
    public Payer Sender => sender;

    /// <summary>Whose share of the <see cref="DenialBudget"/> the batch may use.</summary>
    public CallerAddress Address { get; init; }

    /// <summary>Arrival of the first copy. Later copies do not change it.</summary>
    public long ArrivedAt { get; } = arrivedAt;

    /// <summary>The connection whose reading credit the batch holds; null after a disconnect.</summary>
    public ClientConnection? Connection { get; set; }

    /// <summary>Whether every copy so far was marked as a retry.</summary>
    public bool IsRetry { get; set; }

    /// <summary>Arrival of the last copy that was not ignored.</summary>
    public long RepeatedAt { get; set; } = arrivedAt;

    /// <summary>Null until the batch has entered the <see cref="BatchQueue"/>.</summary>
    public (BatchQueue.Window Window, StrongBox<GatewayBatch?> Entry)? Place { get; set; }

    /// <summary>Null until the batch is passed to consensus.</summary>
    public long? AdmittedAt { get; set; }

    /// <summary>Whether the batch uses the <see cref="DenialBudget"/> because this replica knew no grant of its session.</summary>
    public bool IsGrantUnknown { get; set; }
}
