using HotStuff.PrivateValues;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace HotStuff.NodeSimulation;

/// <summary>What the rules have last decided about a member's copy of a value.</summary>
internal enum Decision
{
    Named,
    Granted,
    Revoked,
    Erased,
}

/// <summary>
/// The rules of a run with private values. They record each of their decisions in a table, so that the checks need not trust the package.
/// </summary>
internal sealed class Registry(Action<ClientGrant>? asked = null) : TypedStateMachine
{
    private readonly Table<int, Document> _documents = new("documents");
    private readonly Table<(Guid Value, string Member), Decision> _decisions = new("decisions");
    private readonly PrivateValueTable _values = new();

    private enum Problem
    {
        Refused,
    }

    public void Apply(FileDocument file)
    {
        _documents[file.Number] = file.Document;
        foreach (var member in file.Document.Value.Readers.Add(file.Document.Value.Sender))
            _decisions[(file.Document.Value.Id, member)] = Decision.Named;
        Refuse(file.IsRefused, Problem.Refused);
    }

    public void Apply(MoveDocument move)
    {
        var document = Find(move.Number);
        Refuse(_documents.ContainsKey(move.To), Problem.Refused);
        if (!move.IsCopy)
            _documents.Remove(move.Number);
        _documents[move.To] = document;
    }

    public void Apply(PassDocument pass)
    {
        var value = Find(pass.Number).Value;
        Refuse(_values.StatusOf(value).IsErased, Problem.Refused);
        if (pass.From is { } from && _decisions.ContainsKey((value.Id, from)))
        {
            _values.Revoke(value, from);
            _decisions[(value.Id, from)] = Decision.Revoked;
        }

        _values.Grant(value, pass.To);
        _decisions[(value.Id, pass.To)] = Decision.Granted;
    }

    public void Apply(DiscardDocument discard)
    {
        var (value, followsRows) = Find(discard.Number);
        _documents.Remove(discard.Number);
        if (discard.IsErased || !followsRows)
            _values.Erase(value);
        else if (_documents.Values.Any(other => other.Value == value))
            return;
        foreach (var key in _decisions.Within(value.Id).Select(row => row.Key).ToList())
            _decisions[key] = Decision.Erased;
    }

    /// <summary>Reads the state from outside of a request.</summary>
    public Dictionary<(Guid Value, string Member), Decision> ReadDecisions() => Read(() => _decisions.ToDictionary());

    /// <inheritdoc cref="ReadDecisions"/>
    public PrivateValueStatus ReadStatus(PrivateValue value) => Read(() => _values.StatusOf(value));

    protected override string? WhyDenied(ClientGrant grant, object request)
    {
        asked?.Invoke(grant);
        return null;
    }

    private Document Find(int number)
    {
        Refuse(!_documents.TryGetValue(number, out var document), Problem.Refused);
        return document;
    }

    private T Read<T>(Func<T> read)
    {
        State.BeginRead(caller: null, owners: null);
        using var scope = new TableScope(State, isCommand: false);
        return read();
    }

    internal sealed record Document(PrivateValue Value, bool FollowsRows);

    internal sealed record MoveDocument(int Number, int To, bool IsCopy) : ICommand;

    internal sealed record PassDocument(int Number, string? From, string To) : ICommand;

    internal sealed record FileDocument(int Number, Document Document, bool IsRefused) : ICommand;

    internal sealed record DiscardDocument(int Number, bool IsErased) : ICommand;
}
