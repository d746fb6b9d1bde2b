using HotStuff.PrivateValues;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace HotStuff.NodeSimulation;

/// <summary>What the rules have last decided about a member's copy of a value.</summary>
internal enum Decision
{
    Reads,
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
            _decisions[(file.Document.Value.Id, member)] = Decision.Reads;
        Refuse(file.IsRefused, Problem.Refused);
    }

    public void Apply(DiscardDocument discard)
    {
        Refuse(!_documents.TryGetValue(discard.Number, out var document), Problem.Refused);
        _documents.Remove(discard.Number);
        _values.Erase(document.Value);
        foreach (var key in _decisions.Within(document.Value.Id).Select(row => row.Key).ToList())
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

    private T Read<T>(Func<T> read)
    {
        State.BeginRead(caller: null, owners: null);
        using var scope = new TableScope(State, isCommand: false);
        return read();
    }

    internal sealed record Document(PrivateValue Value);

    internal sealed record FileDocument(int Number, Document Document, bool IsRefused) : ICommand;

    internal sealed record DiscardDocument(int Number) : ICommand;
}
