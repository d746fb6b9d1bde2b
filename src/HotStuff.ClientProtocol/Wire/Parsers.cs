using Google.Protobuf;

namespace HotStuff.Client.Wire;

/// <summary>Parsers that discard unknown fields, to avoid retaining untrusted data.</summary>
internal static class Parsers
{
    public static readonly MessageParser<Hello> Hello = Wire.Hello.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<Welcome> Welcome = Wire.Welcome.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<Refused> Refused = Wire.Refused.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<OpenSession> OpenSession = Wire.OpenSession.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<Signed> Signed = Wire.Signed.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<Submit> Submit = Wire.Submit.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<Replies> Replies = Wire.Replies.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<Rejected> Rejected = Wire.Rejected.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<QueryRequest> QueryRequest = Wire.QueryRequest.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<QueryReply> QueryReply = Wire.QueryReply.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<KeyProofs> KeyProofs = Wire.KeyProofs.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<StatusRequest> StatusRequest = Wire.StatusRequest.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<StatusReply> StatusReply = Wire.StatusReply.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<EpochBegan> EpochBegan = Wire.EpochBegan.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<HandoversRequest> HandoversRequest = Wire.HandoversRequest.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<Handovers> Handovers = Wire.Handovers.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<ProposeEpoch> ProposeEpoch = Wire.ProposeEpoch.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<AddressNotices> AddressNotices = Wire.AddressNotices.Parser.WithDiscardUnknownFields(true);
    public static readonly MessageParser<EpochProposed> EpochProposed = Wire.EpochProposed.Parser.WithDiscardUnknownFields(true);
}
