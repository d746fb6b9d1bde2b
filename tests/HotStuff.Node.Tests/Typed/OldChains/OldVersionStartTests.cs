using System.Security.Cryptography;
using System.Text;
using static HotStuff.Typed.Tests.VersionStartTests;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OldVersionStartTests
{
    [Fact]
    public void Typed_format_2_begins_a_version_in_one_block()
    {
        var chain = Upgrading(new MigratingClub(), rows: 35, format: 2);

        Assert.Equal("3500", chain.Run(ClubChain.QueryOf(new SumFees())));
        Assert.Equal(35, chain.Machine.ChangesOf()[^1].Rows!.Count);
    }

    /// <summary>Version 0.3.0 computed the digests.</summary>
    [Theory]
    [InlineData(1, "4a934597e2f33795a109934a3fc8f31042f1d5747b64d71683abce3dab980a98")]
    [InlineData(2, "400df242f94fd5a3dfa4d66d080363c5fefa8ce685efb6f574c36658871d79d2")]
    public void Earlier_formats_keep_the_released_state_for_new_indexes_absent_lists_and_null_keys(int format, string digest)
    {
        var chain = Upgrading(new SlowClub(), rows: 35, format);

        chain.Send(new RaiseFee(1));
        chain.Send(new CountTags(1));
        chain.Run(ClubChain.QueryOf(new FindMail(null)));

        Assert.Equal(digest, Convert.ToHexStringLower(chain.State.Digest().ToArray()));
    }

    /// <summary>Replicas with another digest diverge from those of 0.4.0, so a change needs a new typed format.</summary>
    [Theory]
    [InlineData(null, "af930945c90f6db7b73fbf449a7d6fcd")]
    [InlineData(1L << 20, "41f3fb9e0c5b9277118940de65f1d36a")]
    public void Typed_format_3_keeps_its_state_after_each_block_with_responses_quotas_and_a_version_that_begins_in_steps(long? quota, string digest)
    {
        var (chain, states) = (new ClubChain(new MigratingClub(), format: 3, quota), new List<byte>());
        byte[] slot = [0xff, .. new byte[Envelope.IdBytes - 1]];

        Note(chain.Send(new Enroll(0, 35), key: 1));
        Note(chain.Send(new Enroll(50, 1, Seconds: 5)));
        foreach (var id in (byte[][])[slot, SlotId.After(slot)!, new byte[Envelope.IdBytes]])
            Note(chain.Run(Envelope.Command(RequestKind.Command, id, Machines.Start + 60_000, Envelope.Call(new RaiseFee(1), TypedJson.Latest))));
        chain.Enter(version: 2);
        for (var block = 0; block < 10; block++)
            Note(chain.Run(Envelope.Tick));
        Note(chain.Send(new CountTags(1)));
        Note(chain.Send(new Expel(2)));
        Note(chain.Run(ClubChain.QueryOf(new FindMail(null))));

        Assert.Equal("2", chain.Send(new Enroll(0, 0)));
        Assert.Equal(digest, Convert.ToHexStringLower(SHA256.HashData([.. states]), 0, 16));

        void Note(string response) => states.AddRange([.. Encoding.UTF8.GetBytes(response), .. chain.State.Digest().ToArray()]);
    }
}
