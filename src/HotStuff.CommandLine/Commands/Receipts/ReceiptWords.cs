using System.Text;
using HotStuff.Consensus;
using HotStuff.Typed;

namespace HotStuff.CommandLine;

/// <summary>Formats the command and result of a receipt. samples/verify-receipt/verify.mjs prints the same for typed services.</summary>
/// <remarks>
/// A client chooses the bytes of its command. So unless the chain names the kind of its state machine, a reading states its assumption,
/// and there is none if both kinds could have given this result.
/// </remarks>
internal static class ReceiptWords
{
    public const string KeyValue = MachineNames.KeyValue;
    public const string Typed = MachineNames.Typed;
    public const string Other = MachineNames.Other;

    /// <summary>Returns labelled lines for a chain whose terms have the state machine <paramref name="named"/>, or none.</summary>
    /// <exception cref="ProblemException">The user's choice contradicts the chain.</exception>
    public static IReadOnlyList<(string What, string Text)> Of(
        ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> result, string? machine, string? named)
    {
        if (named is null)
            return Of(command, result, machine);
        // An application's own name does not say whether it is typed.
        var kind = MachineNames.IsChosen(named) ? Typed : named;
        if (machine is not (null or Other) && machine != kind)
            throw ProblemException.Usage($"--state-machine is '{machine}', but the chain's state machine is '{named}'");
        return [("machine", named), .. Of(command, result, machine ?? kind).Where(line => kind != named || line.What != "assuming")];
    }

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
