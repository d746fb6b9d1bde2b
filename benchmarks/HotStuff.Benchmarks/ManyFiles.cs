using System.Buffers.Binary;
using HotStuff.StateStore;

namespace HotStuff.Benchmarks;

/// <summary>
/// <c>files</c>: the CPU time of looking up an absent key, by the number of table files. It is a scale model of the index of request
/// identifiers, with 5,000 keys in a file instead of two million. All filters and indexes fit into the cache.
/// </summary>
internal static class ManyFiles
{
    private const int KeysPerFile = 5_000;
    private const int Lookups = 20_000;
    private const int Rounds = 9;
    private const long CacheBytes = 512 << 20;

    public static int Run()
    {
        var directory = Directory.CreateTempSubdirectory("hotstuff-state-");
        try
        {
            Measure(directory.FullName, [200, 320, 2_560]);
            return 0;
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static void Measure(string directory, int[] sizes)
    {
        RocksDisk[] disks = [new(directory, CacheBytes), new(directory, CacheBytes) { MaxFiles = 256 }];
        Fill(disks[0], sizes);
        var cases = disks.SelectMany((disk, copy) => sizes.Select(files =>
            (Files: files, disk.MaxFiles, Database: disk.Open($"{files}-{copy}"), Times: new List<double>()))).ToList();
        // The cases take turns, so that other load affects them alike. The median omits the rounds that fill the cache.
        for (var round = 0; round < Rounds; round++)
            cases.ForEach(one => one.Times.Add(LookUp(one.Database, one.Files)));
        foreach (var (files, maxFiles, database, times) in cases)
        {
            var ratio = Median(times) / Median(cases[0].Times);
            Console.WriteLine($"{files} files, at most {maxFiles} open: {Median(times):F1} µs per lookup, ratio {ratio:F2}");
            database.Dispose();
        }
    }

    private static void Fill(RocksDisk disk, int[] sizes)
    {
        using var live = disk.Open("live");
        var (key, value) = (new byte[18], new byte[8]);
        for (var files = 1; files <= sizes[^1]; files++)
        {
            // The files do not overlap, so RocksDB never merges them.
            using var batch = live.Begin([]);
            for (var i = 0; i < KeysPerFile; i++)
                batch.Put(KeyAt(((files - 1) * KeysPerFile) + i, key), value);
            batch.Commit();
            if (sizes.Contains(files))
            {
                live.Link($"{files}-0");
                live.Link($"{files}-1");
            }
        }
    }

    private static double LookUp(IEntryDatabase database, int files)
    {
        var (key, value) = (new byte[18], new byte[8]);
        var start = Environment.CpuUsage.TotalTime;
        for (var i = 0; i < Lookups; i++)
            database.Read(KeyAt(Random.Shared.Next(files * KeysPerFile), key), ref value);
        return (Environment.CpuUsage.TotalTime - start).TotalMicroseconds / Lookups;
    }

    private static byte[] KeyAt(int position, byte[] key)
    {
        Random.Shared.NextBytes(key);
        BinaryPrimitives.WriteInt32BigEndian(key, position);
        return key;
    }

    private static double Median(List<double> times) => times.Order().ElementAt(Rounds / 2);
}
