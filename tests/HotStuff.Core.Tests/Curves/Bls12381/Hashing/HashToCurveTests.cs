using System.Text;
using System.Text.Json;
using HotStuff.Curves.Tests.Vectors;

namespace HotStuff.Curves.Tests.Hashing;

/// <summary>The vectors of RFC 9380.</summary>
public sealed class HashToCurveTests
{
    [Fact]
    public void Messages_hash_to_the_points_of_G1_in_the_RFC()
    {
        var file = VectorFile.Read("rfc9380/BLS12381G1_XMD_SHA-256_SSWU_RO_.json");
        var tag = Encoding.ASCII.GetBytes(file.GetProperty("dst").GetString()!);
        foreach (var vector in file.GetProperty("vectors").EnumerateArray())
        {
            HashToCurve.ToG1(Encoding.ASCII.GetBytes(vector.GetProperty("msg").GetString()!), tag, out var point);
            Assert.True(Point<Fp>.TryToAffine(point, out var affine) && G1.IsInSubgroup(affine));
            var bytes = new byte[G1.UncompressedSize];
            G1.WriteUncompressed(affine, bytes);
            var expected = vector.GetProperty("P");
            Assert.Equal([.. Number(expected.GetProperty("x")), .. Number(expected.GetProperty("y"))], bytes);
        }

        Assert.Equal(5, file.GetProperty("vectors").GetArrayLength());
    }

    [Theory]
    [InlineData("expand_message_xmd_SHA256_38.json")]
    [InlineData("expand_message_xmd_SHA256_256.json")]
    public void Messages_expand_to_the_bytes_in_the_RFC(string file)
    {
        var vectors = VectorFile.Read("rfc9380/" + file);
        var tag = Encoding.ASCII.GetBytes(vectors.GetProperty("DST").GetString()!);
        foreach (var test in vectors.GetProperty("tests").EnumerateArray())
        {
            var output = new byte[test.GetProperty("len_in_bytes").HexNumber()];
            ExpandMessage.Fill(Encoding.ASCII.GetBytes(test.GetProperty("msg").GetString()!), tag, output);
            Assert.Equal(test.GetProperty("uniform_bytes").Bytes(), output);
        }

        Assert.Equal(10, vectors.GetProperty("tests").GetArrayLength());
    }

    [Fact]
    public void Expanding_to_more_than_255_blocks_throws() =>
        Assert.Throws<ArgumentOutOfRangeException>(() => ExpandMessage.Fill("message"u8, "tag"u8, new byte[8161]));

    private static byte[] Number(JsonElement element) => Convert.FromHexString(element.GetString()![2..]);
}
