using HotStuff.Consensus;

namespace HotStuff.Offline;

/// <summary>
/// The checksums of a history on which all copies agree. Nothing shows which copy is right about the others, so their blocks stay
/// unchecked: a false copy must not stop the restored replicas.
/// </summary>
internal sealed class CombinedChecksums(IReadOnlyList<ChainCopy> copies, IReadOnlyList<BlockRun> runs) : IChecksumSource
{
    private List<Block> _loaded = [];

    /// <summary>Names the first block read so far on which the copies disagree; null if there is none.</summary>
    public string? Contradiction { get; private set; }

    public ChecksumPage Read(long number)
    {
        List<(string Name, ChecksumPage Page)> pages = [];
        foreach (var copy in copies.Where(copy => copy.Checksums is not null))
            copy.Try(() => pages.Add((copy.Name, copy.Checksums!.Read(number))));
        return ChecksumPage.Of(number, height => Agree(height, pages));
    }

    private StoredChecksum? Agree(Height height, List<(string Name, ChecksumPage Page)> pages)
    {
        var claims = pages.Select(copy => (copy.Name, Checksum: copy.Page.Find(height))).Where(claim => claim.Checksum is not null)
            .DistinctBy(claim => claim.Checksum).ToList();
        // Some may be of abandoned blocks.
        if (claims.Count > 1)
            claims.RemoveAll(claim => BlockAt(height) is not { } block || claim.Checksum?.Block != StoredChecksum.KeyOf(block));
        if (claims is [var one, var other, ..])
        {
            Contradiction ??= $"{one.Name} and {other.Name} have different checksums of block {height.Number}, so one is false or is of a "
                + "replica that had diverged. The results of such blocks are not checked";
        }

        return claims is [var only] ? only.Checksum : null;
    }

    private Block? BlockAt(Height height)
    {
        if (_loaded is not [var first, ..] || height < first.Height || height > _loaded[^1].Height)
            _loaded = runs.FirstOrDefault(run => run.Low <= height && height <= run.High)?.Read() ?? [];
        return _loaded is [var low, ..] ? _loaded[(int)(height.Number - low.Height.Number)] : null;
    }
}
