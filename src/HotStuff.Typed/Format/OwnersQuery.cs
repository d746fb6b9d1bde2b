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
        return [(byte)AnswerKind.Answer, .. json.ToArray()];
    }

    public static ChainOwner[] Read(ReadOnlySpan<byte> answer) => answer switch
    {
        [(byte)AnswerKind.Answer, (byte)'[', ..] => TypedJson.ReadLeniently<ChainOwner[]>(answer[1..]),
        [(byte)AnswerKind.NotUnderstood or (byte)AnswerKind.Migrating] =>
            throw Responses.Refusal(RefusalKind.NotUnderstood, "the replicas cannot list the owners: upgrade them to 0.5.0 or later"),
        _ => throw Responses.NotTyped(),
    };
}
