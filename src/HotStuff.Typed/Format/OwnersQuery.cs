using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>The query for the current owners, which every typed state machine answers without running its rules.</summary>
internal static class OwnersQuery
{
    public static byte[] Request => [(byte)RequestKind.Owners];

    public static bool Is(ReadOnlySpan<byte> query) => query is [(byte)RequestKind.Owners];

    public static byte[] Answer(EpochOwners owners)
    {
        using var json = JsonBuffer.Rent();
        json.Writer.WriteStartArray();
        foreach (var owner in owners.Current)
        {
            json.Writer.WriteStartObject();
            json.Writer.WriteString("id", owner.Id);
            json.Writer.WriteString("name", owner.Name);
            json.Writer.WriteEndObject();
        }

        json.Writer.WriteEndArray();
        return [(byte)AnswerKind.Answer, .. json.Written];
    }

    public static ChainOwner[] Read(ReadOnlySpan<byte> answer) => answer is [(byte)AnswerKind.Answer, (byte)'[', ..]
        ? TypedJson.ReadLeniently<ChainOwner[]>(answer[1..])
        : throw Responses.NotTyped();
}
