namespace HotStuff.Simulation;

/// <summary>Answers most block requests with a wrong block or none.</summary>
internal sealed class SyncLiar(Notebook notes, Random random) : Misbehaviour(notes, random)
{
    public override Block? Answer(BlockId id, Block? block)
    {
        var lie = Random.Next(4) switch
        {
            0 => block,
            1 => null,
            _ when Notes.Blocks.Count > 0 => Notes.Blocks.Values.ElementAt(Random.Next(Notes.Blocks.Count)),
            _ => null,
        };
        if (lie?.Id != block?.Id)
            Act();
        return lie;
    }
}
