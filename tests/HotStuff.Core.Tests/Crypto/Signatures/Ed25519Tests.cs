using System.Numerics;

namespace HotStuff.Crypto.Tests;

/// <summary>Replicas must agree on every signature, also those on which implementations differ, whichever libsodium they run.</summary>
public sealed class Ed25519Tests
{
    // RFC 8032, 7.1, test 2.
    private static readonly byte[] Key = Convert.FromHexString("3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c");
    private static readonly byte[] Message = [0x72];
    private static readonly byte[] Signed = Convert.FromHexString(
        "92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00");

    [Fact]
    public void An_example_of_the_standard_verifies_only_with_its_message()
    {
        Assert.True(Ed25519Keys.Verify(Key, Message, Signed));
        Assert.False(Ed25519Keys.Verify(Key, [.. Message, 0], Signed));
    }

    [Theory]
    [InlineData(0, 64)]
    [InlineData(31, 64)]
    [InlineData(33, 64)]
    [InlineData(32, 0)]
    [InlineData(32, 63)]
    [InlineData(32, 65)]
    public void A_key_or_signature_of_another_length_is_rejected(int key, int signature) =>
        Assert.False(Ed25519Keys.Verify([.. Key.Append(default).Take(key)], Message, [.. Signed.Append(default).Take(signature)]));

    [Fact]
    public void A_scalar_that_is_not_reduced_is_rejected()
    {
        var order = BigInteger.Pow(2, 252) + BigInteger.Parse("27742317777372353535851937790883648493");
        var scalar = new BigInteger(Signed.AsSpan(32), isUnsigned: true) + order;

        Assert.False(Ed25519Keys.Verify(Key, Message, [.. Signed[..32], .. scalar.ToByteArray(isUnsigned: true)]));
    }

    [Theory]
    [InlineData("0100000000000000000000000000000000000000000000000000000000000000")]
    [InlineData("eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f")]
    public void The_neutral_point_is_no_key_in_any_encoding(string key)
    {
        // With this key, the base point and the scalar 1 fulfil the equation for every message.
        byte[] signature = [0x58, .. Enumerable.Repeat((byte)0x66, 31), 1, .. new byte[31]];

        Assert.False(Ed25519Keys.Verify(Convert.FromHexString(key), Message, signature));
    }
}
