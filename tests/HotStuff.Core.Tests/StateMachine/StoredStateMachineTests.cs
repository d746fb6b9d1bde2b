using System.Buffers;
using System.Text;

namespace HotStuff.StateMachine.Tests;

public sealed class StoredStateMachineTests
{
    private readonly Scripted _machine = new();

    public StoredStateMachineTests() => _machine.Command(state =>
    {
        foreach (var key in (string[])["a", "ab", "b", "c"])
            state.Put(Bytes(key), Bytes(key.ToUpperInvariant()));
    });

    [Fact]
    public void A_command_sees_its_own_changes_and_the_next_one_does_too()
    {
        _machine.Command(state =>
        {
            state.Put("aa"u8, "new"u8);
            state.Delete("b"u8);
            Assert.Equal(Bytes("new"), state.Find("aa"u8));
            Assert.Null(state.Find("b"u8));
            Assert.Equal("a=A aa=new ab=AB c=C", Text(state.Scan([], [])));
        });

        Assert.Equal("a=A aa=new ab=AB c=C", All());
    }

    [Fact]
    public void Undo_drops_the_changes_so_far_and_keeps_later_ones()
    {
        _machine.Command(state =>
        {
            state.Put("a"u8, "changed"u8);
            state.Delete("b"u8);
            state.Undo();
            Assert.Equal(Bytes("A"), state.Find("a"u8));
            state.Put("d"u8, "D"u8);
        });

        Assert.Equal("a=A ab=AB b=B c=C d=D", All());
    }

    [Fact]
    public void A_command_that_throws_changes_nothing()
    {
        var before = _machine.Digest();

        Assert.Throws<ArgumentException>(() => _machine.Command(state =>
        {
            state.Delete("a"u8);
            state.Put(new byte[IStateStore.MaxKeyBytes + 1], []);
        }));

        Assert.Equal(before, _machine.Digest());
        Assert.Equal("a=A ab=AB b=B c=C", All());
    }

    [Fact]
    public void Scans_end_before_their_limit_or_with_their_prefix() => _machine.Ask(state =>
    {
        Assert.Equal("ab=AB b=B", Text(state.Scan("aa"u8, "c"u8)));
        Assert.Equal("a=A ab=AB", Text(state.ScanPrefix("a"u8)));
        Assert.Equal("", Text(state.ScanPrefix([0xff])));
    });

    [Fact]
    public void A_scan_continues_above_its_last_key_whatever_changes_or_scans_meanwhile() => _machine.Command(state =>
    {
        var seen = new List<string>();
        foreach (var (key, _) in state.Scan([], []))
        {
            seen.Add(Encoding.ASCII.GetString(key));
            Assert.NotEmpty(state.Scan([], []).Take(1));
            state.Delete(key);
            state.Delete("b"u8);
            state.Put("bb"u8, []);
            key[0] = 0xff;
        }

        Assert.Equal(["a", "ab", "bb", "c"], seen);
    });

    [Fact]
    public void A_value_is_a_copy_that_no_later_change_touches() => _machine.Command(state =>
    {
        state.Put("a"u8, "1"u8);
        var value = state.Find("a"u8);
        state.Put("a"u8, "2"u8);
        Assert.Equal(Bytes("1"), value);
    });

    [Fact]
    public void Only_commands_write_the_state_and_only_commands_and_queries_read_it()
    {
        IStateStore kept = null!;
        Assert.Throws<InvalidOperationException>(() => _machine.Ask(state => (kept = state).Put("a"u8, [])));
        Assert.Throws<InvalidOperationException>(() => _machine.Ask(state => state.Delete("a"u8)));
        Assert.Throws<InvalidOperationException>(() => kept.Find("a"u8));
    }

    [Fact]
    public void The_snapshot_equals_that_of_a_key_value_store_with_the_same_entries()
    {
        var store = new KeyValueStore();
        store.Restore(Make.Snapshot(_machine.Snapshot));
        var copy = new Scripted();
        copy.Restore(Make.Snapshot(store.Snapshot));

        Assert.Equal(4, store.Count);
        Assert.Equal(store.Digest(), copy.Digest());
        Assert.Equal(_machine.Digest(), copy.Digest());
    }

    private static byte[] Bytes(string text) => Encoding.ASCII.GetBytes(text);

    private static string Text(IEnumerable<KeyValuePair<byte[], byte[]>> entries) =>
        string.Join(' ', entries.Select(entry => $"{Encoding.ASCII.GetString(entry.Key)}={Encoding.ASCII.GetString(entry.Value)}"));

    private string All()
    {
        var all = "";
        _machine.Ask(state => all = Text(state.ScanPrefix([])));
        return all;
    }

    private sealed class Scripted : StoredStateMachine
    {
        private Action<IStateStore> _script = _ => { };

        public void Command(Action<IStateStore> script)
        {
            _script = script;
            Apply(default, [], new ArrayBufferWriter<byte>());
        }

        public void Ask(Action<IStateStore> script)
        {
            _script = script;
            Query([], new ArrayBufferWriter<byte>());
        }

        protected override void OnCommand(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result) =>
            _script(State);

        protected override void OnQuery(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => _script(State);
    }
}
