using System.Text;
using HotStuff.Typed;

namespace HotStuff.CommandLine;

/// <summary>Formats the command and result of a receipt. samples/verify-receipt/verify.mjs prints the same for typed services.</summary>
/// <remarks>
/// Nothing that the replicas sign names the state machine, and a client chooses the bytes of its command. So a reading always states its
/// assumption, and there is none if both kinds of state machine could have given this result.
/// </remarks>
internal static class ReceiptWords
{
    public const string KeyValue = "kv";
    public const string Typed = "typed";
    public const string Other = "other";

    /// <summary>Returns labelled lines. <paramref name="machine"/> is null if the user has not named the state machine.</summary>
    public static IReadOnlyList<(string What, string Text)> Of(ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> result, string? machine)
    {
        var keyValue = machine is null or KeyValue ? KeyValueWords.Of(command.Span, result) : null;
        var typed = machine is null or Typed ? ProvenRequest.TryRead(command.Span, result.Span) : null;
        if (keyValue is { } words && typed is null)
            return [("assuming", "the chain runs the key-value store"), ("command", words.Command), ("result", words.Result)];
        if (keyValue is null && typed is not null)
            return Of(typed);
        var why = typed is null ? "" : ", because they fit both the key-value store and a typed service; choose with --state-machine";
        return [("shown as", $"bytes{why}"), ("command", Exact.Word(command.Span)), ("result", Exact.Word(result.Span))];
    }

    private static List<(string What, string Text)> Of(ProvenRequest typed) =>
    [
        ("assuming", "the chain runs a typed service"),
        ("command", $"{WordOf(typed.Name)} {Exact.Json(typed.Request.Span)}"),
        ("result", typed.Failure is null ? Exact.Json(typed.Answer.Span)
            : $"NO EFFECT: {typed.Failure}{(typed.Reason.Length > 0 ? $" {WordOf(typed.Reason)}" : "")}"),
        ("request", typed.RequestId is { } id ? $"{id} (a retry has the same id, and does not run again)" : "a query"),
    ];

    private static string WordOf(string text) => Exact.Word(Encoding.UTF8.GetBytes(text));
}
