using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// Every client's request passes here on its way to the state machine. It is marked as running, and a read may be left out. Neither affects
/// the replicated state.
/// </summary>
internal sealed class RequestGuard(MachineViews machine)
{
    private readonly ArrayBufferWriter<byte> _unused = new();

    // The read that is running, unless it is banned.
    private (string Owner, uint Fingerprint)? _read;

    public RunningRequest Running
    {
        get => machine.Running;
        set => machine.Running = value;
    }

    public ReadBans? Bans { get; set; }

    /// <summary>Whether nobody waits for the ordered reads of a block. Those whose results are replicated state run anyway.</summary>
    public Func<Block, bool> SkipsReadsOf { get; set; } = _ => false;

    /// <summary>The block that is being executed.</summary>
    public Block? Block { get; set; }

    /// <summary>Whether the read that has just begun must not run.</summary>
    public bool IsBanned => _read is null;

    public RunningRequest.Scope Begin(CallKind kind, Height height, ClientGrant? grant, ReadOnlySpan<byte> request)
    {
        var text = machine.TextOf(request);
        if (kind == CallKind.Command)
            return Running.Begin(kind, height, grant, text, fingerprint: 0);
        if (machine.IsOfChangeFeed(request))
            kind = CallKind.ChangeFeed;
        var (owner, fingerprint) = (grant?.Owner ?? "", Checksum.Append(Checksum.Append((uint)kind, text.Name), text.Arguments));
        _read = Bans?.Rejects(kind, owner, text, fingerprint) == true ? null : (owner, fingerprint);
        return Running.Begin(kind, height, grant, text, fingerprint);
    }

    /// <summary>Applies the ordered read that has just begun. Returns false if it is skipped, and so has no result.</summary>
    public bool ApplyRead(IStateMachine rules, in CommandContext context, ReadOnlySpan<byte> read, IBufferWriter<byte> result)
    {
        if (!IsBanned && !SkipsReadsOf(Block!))
        {
            rules.Apply(context, read, result);
            ReadReturned();
            return true;
        }

        // Time passes and timers run as on the replicas that run the read.
        _unused.ResetWrittenCount();
        rules.Apply(context, machine.EmptyRead, _unused);
        if (IsBanned)
            Reject(read, result);
        return IsBanned;
    }

    /// <summary>Call it when the state machine has run a read to its end.</summary>
    public void ReadReturned()
    {
        if (_read is var (owner, fingerprint))
            Bans?.Clear(owner, fingerprint);
    }

    /// <summary>Responds to a banned read.</summary>
    /// <exception cref="InvalidOperationException">The state machine has no response for a failure, so the query fails.</exception>
    public void Reject(ReadOnlySpan<byte> read, IBufferWriter<byte> result) =>
        result.Write(machine.FailureOf(read, ReadBans.Reason) ?? throw new InvalidOperationException($"Not run: {ReadBans.Reason}."));
}
