using CsCheck;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>Which effects wait for the disk, and which write releases them.</summary>
public sealed class GroupCommitTests
{
    private static readonly SafetyRecord Fresh = SafetyRecord.Initial(Block.GenesisCertificate(TestValidators.Four.Genesis.ChainId));
    private readonly GroupCommit _group = new();

    [Fact]
    public void With_nothing_to_write_effects_are_done_at_once()
    {
        Assert.True(_group.MayDo(Other(1)));
        Assert.Null(_group.NextWrite());
    }

    [Fact]
    public void Effects_after_a_record_wait_until_the_record_is_written()
    {
        Assert.False(_group.MayDo(Record(1)));
        Assert.False(_group.MayDo(Other(1)));
        Assert.Equal(new View(1), _group.NextWrite()!.Value.Record.HighestComplaint);
        Assert.Equal([Other(1)], _group.Written());
        Assert.True(_group.MayDo(Other(2)));
    }

    [Fact]
    public void Effects_that_need_no_durability_do_not_wait_for_the_disk()
    {
        var vote = TestValidators.Four.FirstProposal().Block;
        var certificate = Block.GenesisCertificate(TestValidators.Four.Genesis.ChainId);
        _group.MayDo(Record(1));

        Assert.True(_group.MayDo(new Effect.Broadcast(new NextView(new ReplicaId(0), certificate, null))));
        Assert.True(_group.MayDo(new Effect.CombineVotes(new VoteStatement(Epoch.Genesis, new View(1), vote.Id, Phase.Generic), [])));
        Assert.False(_group.MayDo(new Effect.Broadcast(TestValidators.Four.FirstProposal())));
    }

    [Fact]
    public void A_vote_that_a_status_will_name_is_synced_with_the_blocks_that_wait_before_it()
    {
        var proposal = TestValidators.Four.FirstProposal();
        var voted = new VotedBlock(new View(2), default, proposal.From, proposal.Signature);
        _group.MayDo(Record(1));
        _group.MayDo(new Effect.Keep(proposal.Block));
        _group.MayDo(new Effect.Persist(Fresh with { LastVoted = voted }, null));

        Assert.Same(proposal.Block, Assert.Single(_group.NextWrite()!.Value.Blocks));
    }

    [Fact]
    public void One_write_serves_all_records_that_arrived_while_the_previous_write_was_in_flight()
    {
        var block = TestValidators.Four.FirstProposal().Block;
        _group.MayDo(Record(1));
        Assert.NotNull(_group.NextWrite());
        _group.MayDo(Record(2) with { Block = block });
        _group.MayDo(Other(2));
        _group.MayDo(Record(3));
        _group.MayDo(Other(3));
        Assert.Null(_group.NextWrite());
        Assert.Empty(_group.Written());
        var write = _group.NextWrite()!.Value;
        Assert.Equal(new View(3), write.Record.HighestComplaint);
        Assert.Same(block, Assert.Single(write.Blocks));
        Assert.Equal([Other(2), Other(3)], _group.Written());
    }

    [Fact]
    public void Effects_without_a_record_of_their_own_run_when_the_write_in_flight_ends()
    {
        _group.MayDo(Record(1));
        _group.NextWrite();
        _group.MayDo(Other(1));
        _group.MayDo(Record(2));
        _group.MayDo(Other(2));
        Assert.Equal([Other(1)], _group.Written());
        Assert.NotNull(_group.NextWrite());
        Assert.Equal([Other(2)], _group.Written());
    }

    [Fact]
    public void In_any_interleaving_no_effect_overtakes_its_record_or_is_lost_or_reordered() =>
        Gen.Int[0, 3].Array[0, 60].Sample(steps =>
        {
            var group = new GroupCommit();
            var (count, durable, underWrite, done) = (0L, 0L, 0L, new List<Effect>());
            var last = new Dictionary<Effect, long>();
            foreach (var step in steps.Append(3).Append(3))
            {
                if (step < 2)
                {
                    var effect = step == 0 ? (Effect)Record(++count) : Other(last.Count + 1);
                    if (effect is not Effect.Persist)
                        last[effect] = count;
                    if (group.MayDo(effect))
                        done.Add(effect);
                }
                else
                {
                    if (group.NextWrite() is { } write)
                        underWrite = write.Record.HighestComplaint.Number;
                    if (step == 3)
                    {
                        durable = underWrite;
                        done.AddRange(group.Written());
                    }
                }

                Assert.All(done, effect => Assert.True(last[effect] <= durable));
            }

            Assert.Equal(last.Keys, done);
            Assert.False(group.IsFull);
        });

    private static Effect.Persist Record(long view) => new(Fresh with { HighestComplaint = new View(view) }, null);

    private static Effect.StartTimer Other(long number) => new(new TimerKey(TimerKind.View, Epoch.Genesis, new View(number)), TimeSpan.Zero);
}
