using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <content>Serialization.</content>
public sealed partial class ClientTable
{
    // Format versions. Signed adds the highest birth height of an evicted session, and each batch's height and command digest.
    private const byte Unsigned = 1;
    private const byte Signed = 2;

    // Adds grants and revocations.
    private const byte Granted = 3;

    private byte Version => Access is not null ? Granted : _limits.SignedCommands ? Signed : Unsigned;

    /// <summary>Writes clients in order of activity, then results in order of execution. Equal tables write equal bytes.</summary>
    public void Snapshot(IBufferWriter<byte> destination)
    {
        WriteClients(destination);
        foreach (var kept in _kept)
            WriteResults(destination, kept.Results);
    }

    /// <summary>
    /// Starts a <see cref="Snapshot"/> that any thread may write. Results are immutable, so they are not copied up front.
    /// </summary>
    internal IStateSnapshot BeginSnapshot() =>
        new JoinedSnapshot(new WrittenSnapshot(WriteClients), new ResultsSnapshot([.. _kept.Select(kept => kept.Results)]));

    private void WriteClients(IBufferWriter<byte> destination)
    {
        var writer = new CanonicalWriter(destination.GetSpan(1 + 8 + 4 + 4));
        writer.Byte(Version);
        if (_limits.Format.ExpiresSessions)
            writer.Int64(_forgottenBirth);
        writer.Int32(_sessions.Count);
        writer.Int32(_kept.Count);
        destination.Advance(writer.Length);
        Access?.Snapshot(destination);

        foreach (var session in _byActivity)
        {
            writer = new CanonicalWriter(destination.GetSpan(ClientId.Size));
            writer.UInt128(session.Client.Value);
            destination.Advance(writer.Length);
            session.Window.Snapshot(destination);
            if (Access is not null)
                WriteGrant(destination, session.Grant);
        }
    }

    private static int WriteResults(IBufferWriter<byte> destination, SegmentResults results)
    {
        var writer = new CanonicalWriter(destination.GetSpan(ClientId.Size + 8 + 4 + 8 + Digest.Size + 4));
        writer.UInt128(results.Client.Value);
        writer.Int64(results.FirstSequence);
        writer.Int32(results.Count);
        if (results.Execution is { } execution)
        {
            writer.Int64(execution.Height.Number);
            writer.Digest(execution.Commands);
        }

        writer.Int32(results.Encoded.Length);
        destination.Advance(writer.Length);
        destination.Write(results.Encoded.Span);
        return writer.Length + results.Encoded.Length;
    }

    /// <summary>
    /// Reads a table from untrusted bytes; null if it is malformed or exceeds the limits. The table's counters start from the given values.
    /// </summary>
    public static ClientTable? TryRead(ref CanonicalReader reader, ProtocolLimits limits, ClientTableCounters counters)
    {
        ArgumentNullException.ThrowIfNull(limits);
        return TryRead(ref reader, limits, limits.ClientWindow, counters);
    }

    /// <summary>Also accepts windows wider than the current limit.</summary>
    internal static ClientTable? TryRead(
        ref CanonicalReader reader, ProtocolLimits limits, int widestWindow, ClientTableCounters counters, ClientAccess? access = null)
    {
        var table = new ClientTable(limits) { Counters = counters, Access = access };
        var version = reader.Byte();
        if (limits.Format.ExpiresSessions)
            table._forgottenBirth = reader.Int64();
        var sessions = reader.Int32();
        var kept = reader.Int32();
        if (reader.Failed
            || version != table.Version
            || table._forgottenBirth < -1
            || sessions < 0
            || sessions > limits.MaxSessions
            || kept < 0
            || access?.TryRestore(ref reader) == false)
        {
            return null;
        }

        for (var i = 0; i < sessions; i++)
        {
            var client = new ClientId(reader.UInt128());
            if (SequenceWindow.TryRead(ref reader, widestWindow) is not { } window || table._sessions.ContainsKey(client))
                return null;
            var session = table.Open(client, window);
            if (access is not null && !TryReadGrant(ref reader, session))
                return null;
        }

        for (var i = 0; i < kept; i++)
        {
            if (!table.TryReadKept(ref reader))
                return null;
        }

        return table.KeptBytes <= table.MaxKeptBytes ? table : null;
    }

    /// <summary>Writes the length of a session's grant (2 bytes, 0 for none) and the grant.</summary>
    private static void WriteGrant(IBufferWriter<byte> destination, ClientGrant? grant)
    {
        var encoded = grant is null ? [] : grant.Encoded.Span;
        var writer = new CanonicalWriter(destination.GetSpan(2 + encoded.Length));
        writer.UInt16((ushort)encoded.Length);
        writer.Bytes(encoded);
        destination.Advance(writer.Length);
    }

    private static bool TryReadGrant(ref CanonicalReader reader, ClientSession session)
    {
        var encoded = reader.Take(reader.UInt16());
        if (!encoded.IsEmpty)
            session.Grant = ClientGrant.TryDecode(encoded.ToArray());
        return !reader.Failed && (encoded.IsEmpty || session.Grant is not null);
    }

    private bool TryReadKept(ref CanonicalReader reader)
    {
        var client = new ClientId(reader.UInt128());
        var first = reader.Int64();
        var count = reader.Int32();
        Execution? execution = _limits.Format.HasReceipts ? new Execution(new Height(reader.Int64()), reader.Digest()) : null;
        var encoded = reader.Take(reader.Int32());
        if (reader.Failed || !_sessions.TryGetValue(client, out var session)
            || SegmentResults.TryRead(client, first, count, encoded.ToArray(), execution) is not { } results
            || IsForgotten(session, results.LastSequence) || !session.HasCapacityFor(results))
        {
            return false;
        }

        foreach (var result in results)
        {
            if (result.Status is not (CommandStatus.Executed or CommandStatus.ResultForgotten or CommandStatus.Denied)
                || !session.Window.Contains(result.Sequence))
            {
                return false;
            }
        }

        Keep(new KeptResults(session, results));
        return true;
    }

    private sealed class ResultsSnapshot(SegmentResults[] kept) : IStateSnapshot
    {
        private int _next;

        public bool WriteNext(IBufferWriter<byte> destination, int bytes)
        {
            for (var written = 0L; written < bytes && _next < kept.Length; _next++)
                written += WriteResults(destination, kept[_next]);
            return _next < kept.Length;
        }

        public void Dispose() => Array.Clear(kept);
    }
}
