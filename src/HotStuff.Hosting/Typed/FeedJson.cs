using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace HotStuff.Hosting;

/// <summary>
/// Gives the commands, results and rows of a stream the fields that they have in a web API. The stored JSON lacks nulls, computed
/// properties, and the default values of later versions' members. Thread-safe.
/// </summary>
/// <param name="stateMachine">An instance that runs nothing, and only supplies the types.</param>
internal sealed class FeedJson(TypedStateMachine stateMachine)
{
    private static readonly JsonSerializerOptions Web = CreateWebOptions();

    private readonly Declarations _declarations = stateMachine.Declarations;

    public ReadOnlySpan<byte> CommandOf(Change change) => Complete(change.Command.Span, HandlerOf(change)?.Request);

    public ReadOnlySpan<byte> AnswerOf(Change change) => Complete(change.Answer.Span, HandlerOf(change)?.Answer);

    public ReadOnlySpan<byte> RowOf(RowChange row) => Complete(
        row.Row.Span, _declarations.Tables.Find(one => one.Table.Name == row.Table).Table?.GetType().GenericTypeArguments[1]);

    private static JsonSerializerOptions CreateWebOptions()
    {
        var web = new JsonSerializerOptions(JsonSerializerDefaults.Web) { MaxDepth = TypedJson.MaxResponseDepth };
        TypedJson.Align(web);
        web.MakeReadOnly();
        return web;
    }

    private static ReadOnlySpan<byte> Complete(ReadOnlySpan<byte> stored, Type? type)
    {
        // Writing invalid text again would alter it.
        if (type is null || !Utf8.IsValid(stored))
            return stored;
        try
        {
            var record = JsonSerializer.Deserialize(stored, TypedJson.In(TypedJson.Latest).GetTypeInfo(type));
            return TypedJson.Write(record, Web.GetTypeInfo(type), JsonText.Utf8, TypedJson.MaxResponseDepth);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // The rules are newer than this host, or a computed property throws for what a member has sent. No stream may end at that.
            return Shown.Json(stored) is (JsonObject or JsonArray) and var json
                ? JsonSerializer.SerializeToUtf8Bytes(OmittedMembers.AddTo(json, type), Shown.Compact)
                : stored;
        }
    }

    private Handler? HandlerOf(Change change) => _declarations.Find(Encoding.UTF8.GetBytes(change.Name), isQuery: false, TypedJson.Latest);
}
