using System.CommandLine;

namespace HotStuff.Host.Tests.Hsm;

public sealed class HsmOptionTests
{
    [Theory]
    [InlineData("--hsm pkcs11:token=vault;object=identity?pin-value=4711", "--hsm is a PKCS#11 URI")]
    [InlineData("--hsm pkcs11:?pin-value=4711", "--hsm is a PKCS#11 URI")]
    [InlineData("--hsm vault --hsm-keys a,pkcs11:object=b?pin-value=4711", "--hsm-keys is a PKCS#11 URI")]
    [InlineData("--hsm-keys a,b", "needs --hsm")]
    [InlineData("--hsm vault --hsm-keys a", "two different keys")]
    [InlineData("--hsm vault --hsm-keys a,", "two different keys")]
    [InlineData("--hsm vault --hsm-keys a,a", "two different keys")]
    [InlineData("--hsm vault --hsm-keys a,b,a", "two different keys")]
    public void A_wrong_value_is_rejected_without_repeating_a_PIN(string line, string reason)
    {
        var hsm = HsmOption.ForReplicas("keys");
        var arguments = new Command("test") { hsm.Option, hsm.Adopted }.Parse(line);

        var problem = Assert.Throws<ProblemException>(() => hsm.Read(arguments)).Message;

        Assert.Contains(reason, problem, StringComparison.Ordinal);
        Assert.DoesNotContain("4711", problem, StringComparison.Ordinal);
    }
}
