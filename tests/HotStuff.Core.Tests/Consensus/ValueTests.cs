using System.Security.Cryptography;
using CsCheck;

namespace HotStuff.Consensus.Tests;

public class ValueTests
{
    private static readonly Gen<byte[]> Bytes = Gen.Byte.Array[Digest.Size];
    private static readonly Gen<UInt128> Numbers = Gen.Select(Gen.ULong, Gen.ULong, (high, low) => new UInt128(high, low));

    [Fact]
    public void A_digest_round_trips_and_differs_from_other_digests() => Gen.Select(Bytes, Bytes).Sample((one, other) =>
    {
        var digest = new Digest(one);

        Assert.Equal(one, digest.ToArray());
        Assert.Equal(Convert.ToHexStringLower(one), digest.ToString());
        Assert.Equal(new Digest(one), digest);
        Assert.Equal(one.SequenceEqual(other), digest == new Digest(other));
    });

    [Fact]
    public void Each_byte_of_a_digest_counts()
    {
        var bytes = RandomNumberGenerator.GetBytes(Digest.Size);
        var digest = new Digest(bytes);
        for (var i = 0; i < bytes.Length; i++)
        {
            bytes[i] ^= 1;
            Assert.NotEqual(new Digest(bytes), digest);
            bytes[i] ^= 1;
        }
    }

    [Fact]
    public void Clients_cannot_choose_identifiers_or_sequence_numbers_with_one_hash_code()
    {
        // Both halves of each number are equal, so GetHashCode is 0 for all of them.
        var numbers = Enumerable.Range(1, 100).Select(i => ((long)i << 32) | (uint)i).ToArray();

        Assert.True(numbers.Select(number => new ClientId((UInt128)number).GetHashCode()).Distinct().Count() > 90);
        Assert.True(numbers.Select(number => new BatchKey(default, number, 1).GetHashCode()).Distinct().Count() > 90);
    }

    [Fact]
    public void Clients_are_ordered_by_their_number() => Gen.Select(Numbers, Numbers).Sample((one, other) =>
    {
        var client = new ClientId(one);

        Assert.Equal(one, client.Value);
        Assert.Equal(new ClientId(other), client with { Value = other });
        Assert.Equal(Math.Sign(one.CompareTo(other)), Math.Sign(client.CompareTo(new ClientId(other))));
    });
}
