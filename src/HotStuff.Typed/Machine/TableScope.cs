namespace HotStuff.Typed;

/// <summary>Lets the rules use the tables. Its end rolls back all writes that are not committed.</summary>
internal readonly ref struct TableScope
{
    private readonly CommandStore _tables;

    public TableScope(CommandStore tables, bool isCommand)
    {
        tables.Begin(isCommand);
        _tables = tables;
    }

    public void Dispose() => _tables.End();
}
