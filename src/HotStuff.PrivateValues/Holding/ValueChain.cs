using HotStuff.Consensus;

namespace HotStuff.PrivateValues;

/// <summary>The requests of <see cref="ValueRules"/>, as a member sends them.</summary>
internal sealed class ValueChain(IHotStuffClient client)
{
    // Upper bounds of the JSON of an id, of a new value, and of the rest of a command with all of its readers.
    private const int IdBytes = 40;
    private const int NewValueBytes = 224;
    private const int OtherBytes = 8 * 1024;

    private readonly TypedClient _typed = new(client);

    public ClientCapabilities Capabilities => ClientCapabilities.Of(client);

    /// <summary>Read it after a response.</summary>
    public long History => client.History;

    public int MaxNewValues => Math.Clamp(Room / NewValueBytes, 1, Ids.PerPack);

    private int MaxIds => Math.Clamp(Room / IdBytes, 1, ValueRules.MaxIds);

    private int Room => ClientCapabilities.MaxCommandBytesOf(client) - OtherBytes;

    public Guid NewPack(HostRuntime runtime) => Ids.NewPack(runtime, client);

    public Task<T> ReadAsync<T>(IQuery<T> query, CancellationToken cancellation) => ExplainAsync(_typed.ReadAsync(query, cancellation));

    public Task<T> SendAsync<T>(ICommand<T> command, CancellationToken cancellation) =>
        ExplainAsync(_typed.SendAsync(command, cancellationToken: cancellation));

    public async Task<(Dictionary<Guid, ValueRow> Rows, ImmutableArray<Peer> Members)> ReadAsync(
        string sender, IEnumerable<Guid> ids, CancellationToken cancellation) =>
        Decode(await ReadAsync(new GetPrivateValues(sender, [.. ids.Distinct()]), cancellation));

    /// <summary>
    /// Reads for another member's request. If the read cannot be linearizable without a block, f+1 replicas suffice, because ordered reads
    /// would let that member use up this one's command quota.
    /// </summary>
    public async Task<(Dictionary<Guid, ValueRow> Rows, ImmutableArray<Peer> Members, Height Height)> QueryAsync(
        string sender, ImmutableArray<Guid> ids, CancellationToken cancellation)
    {
        var query = new GetPrivateValues(sender, ids);
        byte[] bytes = [(byte)RequestKind.Query, .. Calls.Of(query, client)];
        var answer = await client.TryQueryLatestAsync(bytes, cancellation) ?? await client.QueryAsync(bytes, cancellation);
        var (rows, members) = Decode(TypedJson.ReadLeniently<FoundValues>(Responses.BodyOf(answer.Result, query, client).Span));
        return (rows, members, answer.Height);
    }

    /// <summary>Sends as many commands as the ids need.</summary>
    public Task SendAsync(IEnumerable<Guid> ids, Func<ImmutableArray<Guid>, ICommand> commandOf, CancellationToken cancellation) =>
        Task.WhenAll(ids.Chunk(MaxIds).Select(some => SendAsync(commandOf([.. some]), cancellation)));

    private static (Dictionary<Guid, ValueRow> Rows, ImmutableArray<Peer> Members) Decode(FoundValues found) =>
        (found.Rows.Select(bytes => ValueRow.Read(bytes)).ToDictionary(row => row.Id), found.Members);

    private static async Task<T> ExplainAsync<T>(Task<T> request)
    {
        try
        {
            return await request;
        }
        catch (RefusedException refusal) when (refusal.IsUnknownToRules)
        {
            throw Responses.Refusal(
                RefusalKind.NotUnderstood, $"the active version of the rules has no field of type {nameof(PrivateValueTable)}", refusal);
        }
        catch (RefusedException refusal) when (refusal.Is(PrivateValueProblem.ValueInvalid))
        {
            throw Refusals.Of(PrivateValueProblem.ValueInvalid, refusal.Detail ?? refusal.Message);
        }
    }
}
