namespace HotStuff.Sync;

/// <summary>
/// The blocks above a restored replica's commit, until the next epoch begins. They may be of the lost history, although they are certified.
/// </summary>
internal sealed record DoubtfulBlocks(Epoch Epoch, Height Above)
{
    public bool Include(Epoch epoch, Height height) => epoch == Epoch && height > Above;
}
