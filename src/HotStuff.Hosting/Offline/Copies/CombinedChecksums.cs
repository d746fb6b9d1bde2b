using HotStuff.Consensus;

namespace HotStuff.Offline;

/// <summary>
/// The checksums of a history that all copies have, or the trusted one, and that none contradicts. Nothing signs a checksum, and a member
/// can send any number of copies. So the other blocks stay unchecked: false copies must not stop the restored replicas.
/// </summary>
internal sealed class CombinedChecksums(IReadOnlyList<ChainCopy> copies, IReadOnlyList<BlockRun> runs, ChainCopy? trusted) : IChecksumSource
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
        var claims = pages.GroupBy(copy => copy.Page.Find(height), copy => copy.Name).Where(claim => claim.Key is not null).ToList();
        // Some may be of abandoned blocks.
        if (claims.Count > 1)
            claims.RemoveAll(claim => BlockAt(height) is not { } block || claim.Key?.Block != StoredChecksum.KeyOf(block));
        if (claims is [var one, var other, ..])
        {
            Contradiction ??= $"{one.First()} and {other.First()} have different checksums of block {height.Number}, so one is false or "
                + "is of a replica that had diverged. The results of such blocks are not checked";
        }

        return claims is [var only] && (only.Count() == copies.Count || only.Contains(trusted?.Name)) ? only.Key : null;
    }

    private Block? BlockAt(Height height)
    {
        if (_loaded is not [var first, ..] || height < first.Height || height > _loaded[^1].Height)
            _loaded = runs.FirstOrDefault(run => run.Low <= height && height <= run.High)?.Read() ?? [];
        return _loaded is [var low, ..] ? _loaded[(int)(height.Number - low.Height.Number)] : null;
    }
}
