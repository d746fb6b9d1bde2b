using Akka.Actor;
using HotStuff.Cluster;

namespace HotStuff.Network.Tests;

[Trait("Run", "long")]
public sealed class RefusalLogTests : Akka.TestKit.Xunit2.TestKit
{
    private static readonly Address Somebody = new("tcp", "hotstuff", "10.0.0.1", 1234);

    private readonly ManualTime _time = new();

    [Fact]
    public void Every_rejection_is_counted_and_each_reason_is_logged_once_per_interval()
    {
        var log = new RefusalLog(Sys, _time);
        EventFilter.Warning(contains: "refused what 10.0.0.1:1234 sent: Malformed (").ExpectOne(() => Refuse(TransportRefusal.Malformed, 1_000));
        EventFilter.Warning(contains: "Sender (").ExpectOne(() => Refuse(TransportRefusal.Sender, 10));
        _time.Advance(RefusalLog.Interval);
        EventFilter.Warning(contains: "Malformed (1001 so far").ExpectOne(() => Refuse(TransportRefusal.Malformed, 10));
        Assert.Equal(1_010, TransportCounters.Of(Sys).Refused(TransportRefusal.Malformed));
        Assert.Equal(10, TransportCounters.Of(Sys).Refused(TransportRefusal.Sender));

        void Refuse(TransportRefusal reason, int times)
        {
            for (var i = 0; i < times; i++)
                log.Refuse(reason, Somebody);
        }
    }

    [Fact]
    public void An_authenticated_offender_is_named_once_per_interval_whatever_others_do()
    {
        var log = new RefusalLog(Sys, _time);
        EventFilter.Warning(contains: "r3 at 10.0.0.1:1234").ExpectOne(() =>
        {
            log.Refuse(TransportRefusal.Displaced, Somebody);
            foreach (var peer in (int[])[2, 3, 3, 3])
                log.Refuse(TransportRefusal.Displaced, Somebody, peer: new Consensus.ReplicaId(peer));
        });
    }

    [Fact]
    public void A_log_line_includes_the_cause_if_there_is_one()
    {
        var log = new RefusalLog(Sys, _time);
        EventFilter.Warning(start: "10.0.0.1:1234 has the certificate of r2, not of r1: refused (1 so far").ExpectOne(
            () => log.Refuse(TransportRefusal.Certificate, Somebody, "has the certificate of r2, not of r1: refused"));
    }
}
