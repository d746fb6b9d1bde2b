namespace HotStuff.StateMachine;

/// <summary>Bytes of long results. Reads that are not kept count separately, because their lengths may differ between replicas.</summary>
internal readonly record struct ResultBudget(long Commands, long Reads)
{
    public static ResultBudget OfBlock => new(ClientTable.MaxLongBytes, ClientTable.MaxLongBytes);

    public ResultBudget SharedBy(int batches) => new(Commands / batches, Reads / batches);

    public ResultBudget Without(ResultBudget used) => new(Commands - used.Commands, Reads - used.Reads);
}
