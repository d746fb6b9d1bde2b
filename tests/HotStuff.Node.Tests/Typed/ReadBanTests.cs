using Akka.Event;
using HotStuff.Cluster;
using HotStuff.Consensus;

namespace HotStuff.Typed.Tests;

/// <summary>What a replica concludes at its start from the request during which its last process ended.</summary>
[Trait("Run", "long")]
public sealed class ReadBanTests : IDisposable
{
    private static readonly ClientGrant Alpha = Machines.Grant("app", authority: 1);
    private static readonly ClientGrant Beta = Machines.Grant("app", authority: 2);

    private readonly TemporaryDirectory _data = new();
    private readonly ManualTime _time = new();
    private readonly RequestGuard _guard = new(MachineViews.Of(new Club()));
    private HangFiles? _files;

    public ReadBanTests() => Restart();

    public void Dispose()
    {
        _files?.Dispose();
        _data.Dispose();
    }

    [Fact]
    public void A_read_that_has_hung_is_banned_for_its_member_alone_and_for_a_day()
    {
        EndDuring(Alpha, Get(1), isHung: true);
        Restart();

        Assert.Equal((false, true, true), (Runs(Alpha, Get(1)), Runs(Alpha, Get(2)), Runs(Beta, Get(1))));
        _time.Advance(TimeSpan.FromDays(1));
        Assert.True(Runs(Alpha, Get(1)));
    }

    [Fact]
    public void Kills_ban_no_read_that_returns_in_between_but_two_crashes_in_a_row_do()
    {
        for (var kill = 0; kill < 3; kill++)
        {
            EndDuring(Alpha, Get(1));
            Assert.True(Runs(Alpha, Get(1)));
        }

        EndDuring(Alpha, Get(1));
        EndDuring(Alpha, Get(1));
        Assert.False(Runs(Alpha, Get(1)));
    }

    [Theory]
    [InlineData(true, true, false)]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    public void Three_bans_of_a_members_query_also_ban_its_other_arguments(bool hasMember, bool isHung, bool runs)
    {
        var caller = hasMember ? Alpha : null;
        for (var key = 0; key < 3; key++)
            EndDuring(caller, Get(key), isHung);

        Assert.Equal((runs, true, true), (Runs(caller, Get(9)), Runs(caller, Get(9, "Other")), Runs(Beta, Get(9))));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(11, true)]
    public void A_change_feed_is_banned_after_three_close_crashes_whatever_pages_were_read(int minutes, bool runs)
    {
        for (var page = 1; page <= 3; page++)
        {
            Assert.True(Runs(Alpha, PageRequest.Topic));
            EndDuring(Alpha, new PageRequest(0, 0, page).Write());
            _time.Advance(TimeSpan.FromMinutes(minutes));
        }

        Assert.Equal(runs, Runs(Alpha, PageRequest.Topic));
    }

    [Fact]
    public void A_member_cannot_push_out_the_bans_of_another()
    {
        var bans = new ReadBans([], _time, _ => { });

        for (var i = 0u; i < 100; i++)
            bans.Add(new(new(CallKind.Query, "Get", "", default), i == 0 ? "alpha" : "beta", i, "", IsHung: true));

        Assert.Equal([1, ReadBans.MaxPerMember], bans.Banned.CountBy(read => read.Owner).Select(member => member.Value));
    }

    [Theory]
    [InlineData("Get", "1", true)]
    [InlineData("Get", "2", false)]
    [InlineData("Other", "1", false)]
    public void A_read_with_the_fingerprint_of_another_does_not_get_that_one_banned(string name, string arguments, bool isBanned)
    {
        var bans = new ReadBans([], _time, _ => { });

        bans.Add(new(new(CallKind.Query, name, "", default), Owner: "", Fingerprint: 7, arguments, IsHung: true));

        Assert.Equal(isBanned, bans.Rejects(CallKind.Query, owner: "", new("Get"u8, "1"u8), fingerprint: 7));
    }

    [Fact]
    public void Bans_of_requests_without_names_do_not_spread_to_the_members_other_requests()
    {
        for (byte key = 0; key < 3; key++)
            EndDuring(Alpha, [0xee, key], isHung: true);

        Assert.Equal((false, true), (Runs(Alpha, [0xee, 0]), Runs(Alpha, [0xee, 9])));
    }

    [Fact]
    public void Another_build_runs_a_banned_read_again()
    {
        EndDuring(Alpha, Get(1), isHung: true);

        Restart(program: new KeyValueStore());

        Assert.True(Runs(Alpha, Get(1)));
    }

    [Fact]
    public void Damaged_files_ban_nothing_and_a_clean_stop_leaves_no_mark()
    {
        var noise = new byte[RunningRequest.Bytes];
        for (var seed = 0; seed < 20; seed++)
        {
            new Random(seed).NextBytes(noise);
            File.WriteAllBytes(_data.File("banned-reads"), seed % 2 == 0 ? noise : "null\n{}"u8);
            Restart(noise);
            Assert.True(Runs(Alpha, Get(1)));
        }

        _files!.Dispose();
        Assert.False(File.Exists(_data.File("running")));
    }

    // The arguments differ only beyond the part that the mark keeps.
    private static byte[] Get(int key, string name = "Get") => [(byte)RequestKind.Query, .. Machines.Call(name, $"{key,1000}")];

    private bool Runs(ClientGrant? caller, byte[] read)
    {
        using var mark = _guard.Begin(CallKind.Query, default, caller, read);
        _guard.ReadReturned();
        return !_guard.IsBanned;
    }

    private void EndDuring(ClientGrant? caller, byte[] read, bool isHung = false)
    {
        var left = new byte[RunningRequest.Bytes];
        using (_guard.Begin(CallKind.Query, default, caller, read))
        {
            if (isHung)
                _guard.Running.MarkHung(_guard.Running.Stamp);
            using var file = File.Open(_data.File("running"), FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            file.ReadExactly(left);
        }

        Restart(left);
    }

    private void Restart(byte[]? left = null, IStateMachine? program = null)
    {
        _files?.Dispose();
        if (left is not null)
            File.WriteAllBytes(_data.File("running"), left);
        _files = new HangFiles(_data.Path, program ?? new Club(), NoLogger.Instance);
        _files.Attach(_guard, OwnerNames.None, _time);
    }
}
