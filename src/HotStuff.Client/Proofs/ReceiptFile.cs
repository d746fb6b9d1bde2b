using System.Buffers.Binary;
using System.Text.Json.Nodes;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client;

/// <summary>The file of a <see cref="Receipt"/> (docs/cryptography.md, "Receipts").</summary>
internal static class ReceiptFile
{
    public const string Proves = "command";

    public static byte[] Encode(ReceiptContent receipt)
    {
        var json = ProofFile.Begin(Proves, receipt.Chain, receipt.Epoch, receipt.Height);
        json["client"] = receipt.Client.Value.ToString("x32", null);
        json["sequence"] = receipt.Sequence;
        json["command"] = ProofFile.Hex(receipt.Command);
        json["result"] = ProofFile.Hex(receipt.Result);
        json["signatures"] = new JsonArray([.. receipt.Signatures.Select(Encode)]);
        ProofFile.AddHandovers(json, receipt.Handovers);
        return GenesisFile.ToBytes(json);
    }

    /// <exception cref="ConfigurationProblemException">It is not a receipt.</exception>
    public static ReceiptContent Decode(string file, ReadOnlyMemory<byte> content)
    {
        var fields = JsonFields.Parse(file, content);
        var (chain, epoch, height) = ProofFile.ReadBegin(fields, Proves);
        var receipt = new ReceiptContent
        {
            Chain = chain,
            Epoch = epoch,
            Height = height,
            Client = new ClientId(BinaryPrimitives.ReadUInt128BigEndian(fields.Bytes("client", ClientId.Size))),
            Sequence = fields.Long("sequence", 1),
            Command = fields.Bytes("command"),
            Result = fields.Bytes("result"),
            Signatures = [.. fields.Objects("signatures", 0, Committee.MaxSize).Select(Decode)],
            Handovers = ProofFile.Handovers(fields),
        };
        fields.NoOthers();
        return receipt;
    }

    private static JsonNode Encode(ReceiptSignature signature)
    {
        var json = ProofFile.Signed(signature.Replica, signature.Signature);
        json["before"] = ProofFile.Digests(signature.Before);
        json["after"] = ProofFile.Digests(signature.After);
        return json;
    }

    private static ReceiptSignature Decode(JsonFields fields)
    {
        var (replica, signature) = ProofFile.ReadSigned(fields);
        var read = new ReceiptSignature(
            replica, [.. fields.Digests("before", ProofFile.MaxItems)], [.. fields.Digests("after", ProofFile.MaxItems)], signature);
        fields.NoOthers();
        return read;
    }
}
