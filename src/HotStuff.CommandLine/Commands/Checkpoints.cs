using HotStuff.Client;

namespace HotStuff.CommandLine;

/// <summary>Reads the value of a key at a checkpoint, with its proof.</summary>
internal static class Checkpoints
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    public static async Task<ProvenValue> ReadLastAsync(HotStuffClient client, byte[] get, CancellationToken cancellation)
    {
        try
        {
            return await client.ReadWithProofAsync(get.AsMemory(1), cancellation);
        }
        catch (HotStuffClientException none) when (none.Reason == ClientFailure.NoCheckpoint)
        {
            throw new ProblemException($"{none.Message}; --wait SECONDS waits for the first one", none);
        }
    }

    /// <summary>Waits for a checkpoint that covers all earlier commands, and reads from it.</summary>
    public static async Task<ProvenValue> ReadNextAsync(HotStuffClient client, byte[] get, TimeSpan bound, CancellationToken cancellation)
    {
        var (time, start) = (TimeProvider.System, TimeProvider.System.GetTimestamp());
        await client.ReadAsync(get, cancellation);
        var written = (await client.QueryAsync(get, cancellation)).Height;
        while (time.GetElapsedTime(start) < bound)
        {
            try
            {
                if (await client.ReadWithProofAsync(get.AsMemory(1), cancellation) is var proven && proven.Height >= written)
                    return proven;
            }
            catch (HotStuffClientException none) when (none.Reason == ClientFailure.NoCheckpoint)
            {
                // Keep waiting for the first checkpoint.
            }

            // A chain without commands makes no blocks, and so no checkpoints.
            var round = time.GetTimestamp();
            while (time.GetElapsedTime(round) < Interval)
                await client.ReadAsync(get, cancellation);
        }

        var height = (await client.QueryAsync(get, cancellation)).Height;
        throw new ProblemException(
            $"no checkpoint within {bound.TotalSeconds:0} s; meanwhile the chain went from height {written.Number} to {height.Number}, "
            + "and a longer --wait goes on from there");
    }
}
