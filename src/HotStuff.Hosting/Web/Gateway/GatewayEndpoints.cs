using System.Buffers;
using System.Globalization;
using System.Text;
using System.Web;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace HotStuff.Web;

/// <summary>
/// Commands over HTTP, for programs without the client library. Answers have f+1 matching signatures (<c>X-HotStuff-Replies</c>), but the
/// caller must trust this node's check.
/// </summary>
internal sealed class GatewayEndpoints(IHotStuffClient client, Func<EpochConfiguration> present)
{
    private const string Bytes = "application/octet-stream";
    private const string Json = "application/json";
    private const string Receipts = " With receipt=true: 200 with a receipt for the command, whatever its result."
        + " sinceEpoch=N shortens a receipt or proof for a verifier that knows epoch N.";

    // Kestrel's limit includes the framing of chunks. A chunk of one byte has a digit and two line ends.
    private const long MaxChunkedBytesPerByte = 6;

    /// <summary>One client session. All HTTP callers share it and its rights.</summary>
    public static ReconnectingClient Connect(IOperatedNode node, ClientCredentials? credentials)
    {
        var options = new ClientOptions
        {
            Genesis = node.Genesis,
            Credentials = credentials,
            ExpectsKeyValueStore = true,
            ConnectTimeout = TimeSpan.FromSeconds(5),
            OverallTimeout = TimeSpan.FromSeconds(15),
        };
        return new ReconnectingClient(options) { RecentGenesis = () => (node as IEpochNode)?.RecentGenesis };
    }

    public void Map(IEndpointRouteBuilder routes)
    {
        Describe(routes.MapGet("/kv/{**key}", GetAsync), "kv")
            .WithSummary(
                "Gets a key's value. read=linearizable (the default) reflects all earlier writes; read=stale returns the value on which "
                + "f+1 replicas agree, at height X-HotStuff-Height; read=proven returns a proof of the value at a checkpoint." + Receipts)
            .Produces(StatusCodes.Status200OK, contentType: Bytes).ProducesProblem(StatusCodes.Status404NotFound);
        Describe(routes.MapPut("/kv/{**key}", PutAsync), "kv")
            .WithSummary("Sets a key's value to the request body. Returns 201 if the key is new, otherwise 204." + Receipts)
            .Accepts<Stream>(isOptional: true, "*/*")
            .Produces(StatusCodes.Status201Created).Produces(StatusCodes.Status204NoContent)
            .ProducesProblem(StatusCodes.Status413PayloadTooLarge).ProducesProblem(StatusCodes.Status507InsufficientStorage);
        Describe(routes.MapDelete("/kv/{**key}", DeleteAsync), "kv")
            .WithSummary("Removes a key." + Receipts)
            .Produces(StatusCodes.Status204NoContent).ProducesProblem(StatusCodes.Status404NotFound);
        Describe(routes.MapPost("/commands", PostAsync), "commands")
            .WithSummary("Executes the request body as a command of the state machine, and returns its result." + Receipts)
            .Accepts<Stream>(isOptional: true, "*/*")
            .Produces(StatusCodes.Status200OK, contentType: Bytes).ProducesProblem(StatusCodes.Status413PayloadTooLarge);
    }

    public static void MapOff(IEndpointRouteBuilder routes)
    {
        foreach (var path in (string[])["/kv/{**key}", "/commands"])
            routes.Map(path, () => Problems.Of(StatusCodes.Status404NotFound, "commands are disabled here: hotstuff.http.gateway is off"))
                .ExcludeFromDescription();
    }

    private static RouteHandlerBuilder Describe(RouteHandlerBuilder route, string tag) => route
        .WithMetadata(Access.Gateway)
        .WithTags(tag)
        .ProducesProblem(StatusCodes.Status400BadRequest)
        .ProducesProblem(StatusCodes.Status401Unauthorized)
        .ProducesProblem(StatusCodes.Status403Forbidden)
        .ProducesProblem(StatusCodes.Status503ServiceUnavailable)
        .ProducesProblem(StatusCodes.Status504GatewayTimeout);

    private Task<IResult> GetAsync(
        HttpContext context,
        string? key,
        string read = "linearizable",
        string? receipt = null,
        string? sinceEpoch = null) => AnswerAsync(sinceEpoch, async since =>
    {
        if (Key(context) is not { } bytes)
            return BadKey(key);
        var command = KeyValueCommand.Get(bytes);
        if (receipt is not null)
        {
            return read == "linearizable"
                ? await ProveAsync(context, command, receipt, since)
                : Problems.Of(StatusCodes.Status400BadRequest, "receipts require read=linearizable");
        }

        switch (read)
        {
            case "linearizable" when await client.TryQueryLatestAsync(command, context.RequestAborted) is { } latest:
                Confirm(context);
                return OfStore(latest.Result);
            case "linearizable":
                return OfStore(Confirmed(context, await client.ReadAsync(command, context.RequestAborted)));
            case "stale":
                var answer = await client.QueryAsync(command, context.RequestAborted);
                Confirm(context);
                context.Response.Headers["X-HotStuff-Height"] = answer.Height.Number.ToString(CultureInfo.InvariantCulture);
                return OfStore(answer.Result);
            case "proven":
                var proven = await client.ReadWithProofAsync(bytes, context.RequestAborted);
                return TypedResults.Bytes(proven.Proof.Since(since).ToJson(), Json);
            default:
                return Problems.Of(StatusCodes.Status400BadRequest, $"read is '{read}'; allowed: linearizable, stale, proven");
        }
    });

    private Task<IResult> PutAsync(
        HttpContext context, string? key, string? receipt = null, string? sinceEpoch = null) => AnswerAsync(sinceEpoch, async since =>
    {
        if (Key(context) is not { } bytes)
            return BadKey(key);
        if (await BodyAsync(context) is not { } value || KeyValueCommand.Put(bytes, value) is var command && command.Length > MaxBytes)
            return TooLarge();
        if (receipt is not null)
            return await ProveAsync(context, command, receipt, since);

        var put = await KeyValuePut.RunAsync(client, bytes, value, MaxBytes, context.RequestAborted);
        var result = Confirmed(context, put.Result);
        var status = KeyValueResult.TryRead(result)?.Status;
        if (status == KeyValueStatus.QuotaExceeded)
            return CommandProblems.Of(StatusCodes.Status507InsufficientStorage, StorageLedger.RefusalCode, StorageLedger.Refusal);
        if (status != KeyValueStatus.Ok)
            return OtherStateMachine();
        if (!put.IsCertain)
            context.Response.Headers["X-HotStuff-Uncertain-Status"] = "true";
        return put.HadValue ? TypedResults.NoContent() : TypedResults.StatusCode(StatusCodes.Status201Created);
    });

    private Task<IResult> DeleteAsync(
        HttpContext context, string? key, string? receipt = null, string? sinceEpoch = null) => AnswerAsync(sinceEpoch, async since =>
        Key(context) is not { } bytes ? BadKey(key)
        : receipt is not null ? await ProveAsync(context, KeyValueCommand.Delete(bytes), receipt, since)
        : OfStore(await SubmitAsync(context, KeyValueCommand.Delete(bytes))));

    private Task<IResult> PostAsync(
        HttpContext context, string? receipt = null, string? sinceEpoch = null) => AnswerAsync(sinceEpoch, async since =>
        await BodyAsync(context) is not { } command ? TooLarge()
        : receipt is not null ? await ProveAsync(context, command, receipt, since)
        : TypedResults.Bytes(await SubmitAsync(context, command), Bytes));

    private async Task<IResult> ProveAsync(HttpContext context, byte[] command, string wanted, Epoch since) => wanted == "true"
        ? TypedResults.Bytes((await client.SubmitWithReceiptAsync(command, context.RequestAborted)).Receipt.Since(since).ToJson(), Json)
        : Problems.Of(StatusCodes.Status400BadRequest, $"receipt is '{wanted}'; allowed: true");

    private int MaxBytes => present().Limits.MaxCommandBytes;

    private static byte[]? Key(HttpContext context) =>
        KeyPath.TryRead(context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget);

    private static ProblemHttpResult BadKey(string? key) => Problems.Of(
        StatusCodes.Status400BadRequest,
        $"'{key}' is not a key: "
        + $"a key has 1 to {KeyValueCommand.MaxKeyBytes} bytes, and follows /kv/ with special characters percent-encoded");

    private ProblemHttpResult TooLarge() => CommandProblems.Of(
        StatusCodes.Status413PayloadTooLarge,
        nameof(ClientFailure.CommandTooLarge),
        $"a command has at most {MaxBytes} bytes, including its key and value; hotstuff epoch draft --command-bytes raises that");

    private static IResult OfStore(ReadOnlyMemory<byte> answer) => KeyValueResult.TryRead(answer) switch
    {
        { Status: KeyValueStatus.Ok } => TypedResults.NoContent(),
        { Status: KeyValueStatus.Value, Value: var value } => TypedResults.Bytes(value, Bytes),
        { Status: KeyValueStatus.NotFound } => Problems.Of(StatusCodes.Status404NotFound, "the key has no value"),
        _ => OtherStateMachine(),
    };

    private static ProblemHttpResult OtherStateMachine() => CommandProblems.Of(
        StatusCodes.Status501NotImplemented,
        nameof(ClientFailure.WrongChain),
        "the replicas' response is not from a key-value store: they run another state machine",
        mayHaveRun: true);

    private async Task<ReadOnlyMemory<byte>> SubmitAsync(HttpContext context, byte[] command) =>
        Confirmed(context, await client.SubmitAsync(command, context.RequestAborted));

    private ReadOnlyMemory<byte> Confirmed(HttpContext context, CommandResult result)
    {
        // Fail if the replicas no longer have the result. The caller would otherwise take it for an empty result.
        if (result.Status != CommandStatus.Executed)
            throw new HotStuffClientException(
                ClientFailure.ResultForgotten, "the command was executed, but the replicas no longer have its result");
        Confirm(context);
        return result.Result;
    }

    private void Confirm(HttpContext context) =>
        context.Response.Headers["X-HotStuff-Replies"] = present().Committee.MinWitnesses.ToString(CultureInfo.InvariantCulture);

    private async Task<IResult> AnswerAsync(string? sinceEpoch, Func<Epoch, Task<IResult>> answer)
    {
        if (!long.TryParse(sinceEpoch ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out var since))
            return Problems.Of(StatusCodes.Status400BadRequest, $"sinceEpoch is '{sinceEpoch}'; allowed: the number of an epoch");
        try
        {
            return await answer(new Epoch(since));
        }
        catch (HotStuffClientException exception)
        {
            return CommandProblems.Of(StatusOf(exception.Reason), exception);
        }
        catch (BadHttpRequestException exception)
        {
            // The body is too long or malformed.
            return exception.StatusCode == StatusCodes.Status413PayloadTooLarge
                ? TooLarge()
                : Problems.Of(exception.StatusCode, exception.Message);
        }
    }

    private static int StatusOf(ClientFailure reason) => reason switch
    {
        ClientFailure.CommandTooLarge => StatusCodes.Status413PayloadTooLarge,
        ClientFailure.Denied => StatusCodes.Status403Forbidden,
        ClientFailure.NoProof => StatusCodes.Status501NotImplemented,
        ClientFailure.ResultForgotten or ClientFailure.QueryFailed or ClientFailure.AnswerTooLarge =>
            StatusCodes.Status500InternalServerError,
        ClientFailure.TimedOut => StatusCodes.Status504GatewayTimeout,
        _ => StatusCodes.Status503ServiceUnavailable,
    };

    /// <summary>Returns null if the declared or actual length exceeds the command limit.</summary>
    private async Task<byte[]?> BodyAsync(HttpContext context)
    {
        if (context.Request.ContentLength > MaxBytes)
            return null;
        // Apply the current epoch's size limit to this request, because the server was configured with that of the genesis epoch.
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } bound)
            bound.MaxRequestBodySize = (MaxChunkedBytesPerByte * MaxBytes) + WebServer.RoomForHeaders;
        var body = context.Request.BodyReader;
        var most = MaxBytes;
        var read = await body.ReadAtLeastAsync(most + 1, context.RequestAborted);
        var bytes = read.Buffer.Length > most ? null : read.Buffer.ToArray();
        body.AdvanceTo(read.Buffer.End);
        return bytes;
    }
}

/// <summary>Reads a key from the raw path after <c>/kv/</c>, one byte per <c>%xx</c>.</summary>
/// <remarks>
/// The decoded path confuses slashes with encoded ones, and holds only text. The server rejects byte 0 in paths, so <c>/kv?key=%00</c>
/// works too.
/// </remarks>
internal static class KeyPath
{
    private const string Prefix = "/kv/";
    private const string Parameter = "key=";

    /// <summary>Returns 1 to <see cref="KeyValueCommand.MaxKeyBytes"/> bytes, or null.</summary>
    public static byte[]? TryRead(string rawTarget)
    {
        var end = rawTarget.IndexOf('?', StringComparison.Ordinal);
        var path = end < 0 ? rawTarget : rawTarget[..end];
        if (path is "/kv" or Prefix)
            return end < 0 ? null : InQuery(rawTarget[(end + 1)..]);
        return path.StartsWith(Prefix, StringComparison.Ordinal) ? Decode(path[Prefix.Length..]) : null;
    }

    private static byte[]? InQuery(string query) =>
        query.Split('&').FirstOrDefault(part => part.StartsWith(Parameter, StringComparison.Ordinal)) is { } part
            ? Decode(part[Parameter.Length..])
            : null;

    private static byte[]? Decode(string encoded)
    {
        if (!Ascii.IsValid(encoded) || !encoded.Split('%').Skip(1).All(rest => rest.Take(2).Count(char.IsAsciiHexDigit) == 2))
            return null;
        // Escape plus signs first. UrlDecodeToBytes is meant for HTML forms, and would turn them into spaces.
        var key = HttpUtility.UrlDecodeToBytes(encoded.Replace("+", "%2B", StringComparison.Ordinal));
        return key.Length is >= 1 and <= KeyValueCommand.MaxKeyBytes ? key : null;
    }
}
