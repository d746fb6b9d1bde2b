namespace HotStuff.Typed;

/// <summary>Lets the rules run and use the tables. Its end rolls back all writes that are not committed.</summary>
internal readonly ref struct TableScope
{
    private readonly CommandStore _tables;
    private readonly CultureScope _culture;

    public TableScope(MachineState state, bool isCommand)
    {
        state.Tables.Begin(isCommand);
        state.Tracker?.Begin();
        _tables = state.Tables;
        _culture = new CultureScope(state.Format);
    }

    public void Dispose()
    {
        _culture.Dispose();
        _tables.End();
    }
}
