using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json.Nodes;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>
/// A quorum's signatures over a command, its member, height, time and result, verifiable offline with the genesis file. The content is
/// untrusted, so only <see cref="Verify"/> exposes it.
/// </summary>
public sealed class Receipt
{
    internal Receipt(ReceiptContent content) => Content = content;

    internal ReceiptContent Content { get; }

    /// <summary>Reads a file.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unreadable or not a receipt.</exception>
    public static Receipt Load(string path) => new(ReceiptFile.Decode(path, ConfigurationFile.Read(path, ProofFile.MaxBytes)));

    /// <summary>Parses JSON from a file or the HTTP gateway, or a web API's response that has the key <c>receipt</c>.</summary>
    /// <exception cref="ConfigurationProblemException">The JSON is not a receipt.</exception>
    public static Receipt Read(ReadOnlyMemory<byte> json) => new(ReceiptFile.Decode("the receipt", json));

    /// <summary>Writes or replaces the file.</summary>
    /// <exception cref="ConfigurationProblemException">The file cannot be written.</exception>
    public void Save(string path) => ConfigurationFile.Replace(path, ToJson());

    /// <summary>Returns the file's content.</summary>
    public byte[] ToJson() => GenesisFile.ToBytes(ReceiptFile.Encode(Content));

    /// <summary>
    /// Returns the receipt for a verifier that knows an epoch, from its genesis file or its remembered epochs. It leaves out the
    /// certificates of the epochs before, so its size does not grow with the age of the chain.
    /// </summary>
    public Receipt Since(Epoch known) => new(Content with { Handovers = [.. Content.Handovers.Where(one => one.End.Epoch >= known)] });

    /// <summary>Verifies all signatures, starting from the genesis file.</summary>
    /// <returns>The verified command and an empty <paramref name="problem"/>, or null and a one-line reason.</returns>
    public ProvenCommand? Verify(Genesis genesis, out string problem)
    {
        ArgumentNullException.ThrowIfNull(genesis);
        if (ProofChecks.FindEpochs(genesis, Content.Chain, Content.Epoch, Content.Handovers, out problem) is not { } epochs)
            return null;
        // The epoch decides how many must sign. If the file did, a forger would choose f+1.
        var epoch = epochs.Find(Content.Epoch)!;
        var format = epoch.Limits.Format;
        problem = !format.HasReceipts ? "this chain has unsigned commands, so its replicas issue no receipts"
            : !format.HasLastingReceipts && Content.Origin is not null ? $"the replicas of epoch {Content.Epoch.Number} sign no times"
            : ProofChecks.SignersProblem(
                epochs,
                (Content.Epoch, Content.Height),
                [.. Content.Signatures.Select(signature => (signature.Replica, Content.StatementOf(signature), signature.Signature))],
                "command, result, member, time, height, client, number or epoch",
                format.HasLastingReceipts ? Content.Signatures.Select(one => Content.Origin is null ? Origin.MaxView : one.Settled) : null);
        return problem.Length == 0 ? new ProvenCommand(epoch, this) : null;
    }
}

/// <summary>A command execution that the replicas have signed. Only the client and <see cref="Receipt.Verify"/> create one.</summary>
public sealed class ProvenCommand
{
    internal ProvenCommand(EpochConfiguration epoch, Receipt receipt) => (SignedIn, Receipt) = (epoch, receipt);

    internal EpochConfiguration SignedIn { get; }

    /// <summary>The proof for third parties.</summary>
    public Receipt Receipt { get; }

    /// <summary>The command.</summary>
    public ReadOnlyMemory<byte> Command => Receipt.Content.Command;

    /// <summary>The state machine's result.</summary>
    public ReadOnlyMemory<byte> Result => Receipt.Content.Result;

    /// <summary>The height of the block that ordered the command.</summary>
    public Height Height => Receipt.Content.Height;

    /// <summary>The time of that block; null if the command ran before typed format 6.</summary>
    public DateTimeOffset? Time => Receipt.Content.Origin?.Time;

    /// <summary>The member whose client submitted the command; null without a <see cref="Time"/>, or without authorities.</summary>
    public ChainOwner? Member => Receipt.Content.Origin?.Member is { } member && member != default && member.ToString() is var id
        ? new ChainOwner(id, SignedIn.Limits.Owners.Of(id)?.Name ?? id)
        : null;

    /// <summary>The signers' epoch: the block's, or a later one if the client asked late.</summary>
    public Epoch Epoch => Receipt.Content.Epoch;

    /// <summary>The submitting session.</summary>
    public ClientId Client => Receipt.Content.Client;

    /// <summary>The sequence number in that session, from 1.</summary>
    public long Sequence => Receipt.Content.Sequence;

    /// <summary>The signers in ascending order: a quorum, or f+1 in an epoch before typed format 6.</summary>
    public IReadOnlyList<ReplicaId> Signers => [.. Receipt.Content.Signatures.Select(signature => signature.Replica).Order()];
}

/// <summary>Unverified content of a <see cref="Receipt"/>. The epoch is that of the signers.</summary>
internal sealed record ReceiptContent(
    ChainId Chain,
    Epoch Epoch,
    Height Height,
    ClientId Client,
    long Sequence,
    ReadOnlyMemory<byte> Command,
    ReadOnlyMemory<byte> Result,
    ImmutableArray<ReceiptSignature> Signatures,
    ImmutableArray<Handover> Handovers,
    LeafPlace? Place = null,
    Origin? Origin = null)
{
    private Digest? _own;

    /// <summary>Rebuilds the bytes that the signature must cover.</summary>
    public byte[] StatementOf(ReceiptSignature signature)
    {
        _own ??= ReceiptDigests.Of(Command.Span, new CommandResult(Sequence, CommandStatus.Executed, Result), Height);
        // A path that does not fit gives zeros, which no honest replica signs.
        var batch = Place is null ? _own.Value : ReceiptTree.DigestOver(_own.Value, Place, signature.Path).GetValueOrDefault();
        var list = ReceiptDigests.OfList([.. signature.Before, batch, .. signature.After]);
        var reply = SignedBytes.Reply(Chain, Epoch, signature.Replica, Client, list);
        return Origin?.Extend(reply, signature.Settled) ?? reply;
    }
}

/// <summary>
/// A replica's identity signature over all results of one reply. To let a third party check it for one result, the digests of the results
/// before and after that one are included (<see cref="BatchResults.ReceiptsOf"/>).
/// </summary>
internal sealed record ReceiptSignature(
    ReplicaId Replica, ImmutableArray<Digest> Before, ImmutableArray<Digest> After, Signature Signature)
{
    /// <summary>The path in the signer's <see cref="ReceiptTree"/>. Trees differ if a signer forgot or falsified another result.</summary>
    public ImmutableArray<Digest> Path { get; init; } = [];

    /// <summary>The signer's <see cref="BatchResults.Settled"/>, if the receipt has an <see cref="Origin"/>.</summary>
    public View Settled { get; init; }
}

/// <summary>The file of a <see cref="Receipt"/> (docs/internals/cryptography.md, "Receipts").</summary>
internal static class ReceiptFile
{
    public const string Proves = "command";

    public const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    private const int MaxPath = 31;

    public static JsonObject Encode(ReceiptContent receipt)
    {
        var json = ProofFile.Begin(Proves, receipt.Chain, receipt.Epoch, receipt.Height);
        if (receipt.Origin is { } origin)
        {
            json["time"] = origin.Time.ToString(TimeFormat, CultureInfo.InvariantCulture);
            if (origin.Member != default)
                json["member"] = origin.Member.ToString();
        }

        json["client"] = receipt.Client.ToHex();
        json["sequence"] = receipt.Sequence;
        json["command"] = ProofFile.Hex(receipt.Command);
        json["result"] = ProofFile.Hex(receipt.Result);
        var path = receipt.Signatures.FirstOrDefault()?.Path ?? [];
        if (receipt.Place is { } place)
        {
            json["batch"] = new JsonObject
            {
                ["position"] = place.Position,
                ["count"] = place.Count,
                ["salt"] = place.Salt.ToString(),
                ["path"] = ProofFile.Digests(path),
            };
        }

        json["signatures"] = new JsonArray([.. receipt.Signatures.Select(signature => Encode(signature, path, receipt.Origin))]);
        return ProofFile.End(json, receipt.Handovers);
    }

    /// <exception cref="ConfigurationProblemException">It is not a receipt.</exception>
    public static ReceiptContent Decode(string file, ReadOnlyMemory<byte> content)
    {
        var fields = ProofFile.Parse(file, content);
        var (chain, epoch, height) = ProofFile.ReadBegin(fields, Proves);
        var origin = fields.OptionalText("time") is { } time ? DecodeOrigin(fields, time) : null;
        var batch = fields.OptionalObject("batch");
        var path = batch?.Digests("path", MaxPath);
        var receipt = new ReceiptContent(
            Chain: chain,
            Epoch: epoch,
            Height: height,
            Client: new ClientId(BinaryPrimitives.ReadUInt128BigEndian(fields.Bytes("client", ClientId.Size))),
            Sequence: fields.Long("sequence", 1),
            Command: fields.Bytes("command"),
            Result: fields.Bytes("result"),
            Signatures: [.. fields.Objects("signatures", 0, Committee.MaxSize).Select(signature => Decode(signature, path, origin))],
            Handovers: HandoverList.Decode(fields),
            Place: batch is null ? null : DecodePlace(batch),
            Origin: origin);
        batch?.NoOthers();
        fields.NoOthers();
        return receipt;
    }

    private static Origin DecodeOrigin(JsonFields fields, string text) =>
        DateTimeOffset.TryParseExact(text, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        && time > DateTimeOffset.UnixEpoch
            ? new Origin(time, fields.Has("member") ? new Digest(fields.Bytes("member", Digest.Size)) : default)
            : throw fields.Problem("time", $"\"{GivenText.Shown(text)}\"", "a time such as 2030-12-31T23:59:59.000Z");

    private static LeafPlace DecodePlace(JsonFields batch) => new(
        batch.Integer("position", 0, int.MaxValue), batch.Integer("count", 1, int.MaxValue), new Digest(batch.Bytes("salt", Digest.Size)));

    private static JsonObject Encode(ReceiptSignature signature, ImmutableArray<Digest> commonPath, Origin? origin)
    {
        var json = ProofFile.Signed(signature.Replica, signature.Signature);
        if (origin is not null)
            json["view"] = signature.Settled.Number;
        json["before"] = ProofFile.Digests(signature.Before);
        json["after"] = ProofFile.Digests(signature.After);
        if (!signature.Path.SequenceEqual(commonPath))
            json["path"] = ProofFile.Digests(signature.Path);
        return json;
    }

    private static ReceiptSignature Decode(JsonFields fields, IReadOnlyList<Digest>? commonPath, Origin? origin)
    {
        var (replica, signature) = ProofFile.ReadSigned(fields);
        var read = new ReceiptSignature(
            replica, [.. fields.Digests("before", ProofFile.MaxItems)], [.. fields.Digests("after", ProofFile.MaxItems)], signature);
        if (origin is not null)
            read = read with { Settled = new View(fields.Long("view", 0, Origin.MaxView.Number)) };
        if (commonPath is not null)
            read = read with { Path = [.. fields.Has("path") ? fields.Digests("path", MaxPath) : commonPath] };
        fields.NoOthers();
        return read;
    }
}
