using System.Collections.Immutable;

namespace HotStuff.Simulation;

/// <summary>
/// Simulated changes of the committee's epoch. A configuration holds the protocol variant, validators, an optional limit of commands per
/// block, and approvals as <see cref="ModelScheme"/> certificates.
/// </summary>
internal sealed class ModelEpochs(Committee committee) : IEpochChanges
{
    private const int Head = 8 + 1 + 1;

    // Flag in the variant byte: a command limit follows the validators.
    private const byte WithLimit = 0x80;

    private static readonly ImmutableArray<string> Protocols = [.. ProtocolRules.Names];

    /// <summary>
    /// Creates a fully approved change from <paramref name="committee"/> to <paramref name="validators"/>, which must be in ascending
    /// order.
    /// </summary>
    /// <remarks>A null <paramref name="blockCommands"/> keeps the limit.</remarks>
    public static CommandBatch Create(Committee committee, ImmutableArray<ReplicaId> validators, string protocol, int? blockCommands = null)
    {
        var next = new Committee(committee.Chain, committee.Epoch.Next, validators) { Resilience = ProtocolRules.ResilienceOf(protocol) };
        var buffer = new byte[Head + (4 * validators.Length) + (blockCommands is null ? 0 : 4)];
        var writer = new CanonicalWriter(buffer);
        writer.Int64(next.Epoch.Number);
        writer.Byte((byte)(Protocols.IndexOf(protocol) | (blockCommands is null ? 0 : WithLimit)));
        writer.Byte((byte)validators.Length);
        foreach (var validator in validators)
            writer.Int32(validator.Index);
        if (blockCommands is { } max)
            writer.Int32(max);
        return EpochChange.Create(next.Epoch, (byte[])[.. buffer, .. Approve(committee, buffer), .. Approve(next, buffer)]);
    }

    /// <summary>Decodes a change; null if invalid.</summary>
    public static (Committee Next, string Protocol)? TryRead(Committee committee, CommandBatch change)
    {
        var reader = new CanonicalReader(EpochChange.ConfigurationOf(change).Span);
        var epoch = new Epoch(reader.Int64());
        var (protocol, count) = (reader.Byte() & ~WithLimit, reader.Byte());
        var validators = ImmutableArray.CreateBuilder<ReplicaId>();
        for (var i = 0; i < count; i++)
            validators.Add(new ReplicaId(reader.Int32()));
        return reader.Failed || count == 0 || protocol >= Protocols.Length || epoch != committee.Epoch.Next
            ? null
            : (
                new Committee(committee.Chain, epoch, validators.ToImmutable())
                {
                    Resilience = ProtocolRules.ResilienceOf(Protocols[protocol]),
                },
                Protocols[protocol]);
    }

    /// <summary>Null if the limit is unchanged.</summary>
    internal static int? BlockCommandsOf(CommandBatch change)
    {
        var reader = new CanonicalReader(EpochChange.ConfigurationOf(change).Span);
        reader.Int64();
        var hasLimit = (reader.Byte() & WithLimit) != 0;
        reader.Take(4 * reader.Byte());
        return hasLimit ? reader.Int32() : null;
    }

    public bool IsApproved(CommandBatch change)
    {
        if (TryRead(committee, change) is not { } read)
            return false;
        var bytes = EpochChange.ConfigurationOf(change);
        var length = Head + (4 * read.Next.Size) + (BlockCommandsOf(change) is null ? 0 : 4);
        if (length > bytes.Length)
            return false;
        var content = bytes[..length];
        var old = ModelScheme.SizeOf(committee);
        var approvals = bytes[content.Length..];
        return approvals.Length == old + ModelScheme.SizeOf(read.Next)
            && new ModelScheme(committee).VerifyCombined(content.Span, new Signature(approvals[..old]))
            && new ModelScheme(read.Next).VerifyCombined(content.Span, new Signature(approvals[old..]));
    }

    private static byte[] Approve(Committee committee, byte[] content)
    {
        var shares = committee.Validators.Select(id => new SignatureShare(id, ModelScheme.Sign(id, content))).ToList();
        return new ModelScheme(committee).Combine(content, shares) is CombineResult.Combined combined
            ? combined.Signature.Bytes.ToArray()
            : throw new InvalidOperationException("the simulated signatures of a whole committee make no certificate");
    }
}
