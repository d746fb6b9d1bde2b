using CsCheck;

namespace HotStuff.Consensus.Tests;

public class CommandBatchTests
{
    private const int MaxCommandBytes = 64;

    private static readonly Gen<List<byte[]>> GenCommands = Gen.Byte.Array[0, MaxCommandBytes].List[1, 20];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_batch_that_is_read_again_has_the_same_commands_with_consecutive_sequence_numbers(bool isSigned) =>
        Gen.Select(Gen.ULong, Gen.Long[1, CommandBatch.MaxSequence], GenCommands).Sample((client, first, commands) =>
        {
            var created = Create(Formats.Of(isSigned), client, first, commands);
            ReadOnlyMemory<byte> bytes = (byte[])[.. created.Encoded.Span, 7, 7, 7];
            var read = CommandBatch.TryRead(ref bytes, MaxCommandBytes)!;

            Assert.Equal(3, bytes.Length);
            Assert.Equal(new BatchKey(new ClientId(client), first, commands.Count), read.Key);
            var i = 0;
            var enumerator = read.GetEnumerator();
            while (enumerator.MoveNext())
            {
                Assert.Equal(first + i, enumerator.Sequence);
                Assert.Equal(commands[i++], enumerator.Current.ToArray());
            }

            Assert.Equal(commands.Count, i);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Consecutive_batches_are_decoded_exactly(bool isSigned) =>
        GenCommands.List[0, 5].Sample(rows =>
        {
            var batches = rows.Select((commands, i) => Create(Formats.Of(isSigned), 1, 1 + (100 * i), commands)).ToList();
            byte[] payload = [.. batches.SelectMany(batch => batch.Encoded.ToArray())];
            var count = rows.Sum(commands => commands.Count);

            Assert.Equal(
                batches.Select(batch => batch.Key),
                CommandBatch.TryReadAll(payload, count, MaxCommandBytes)!.Select(batch => batch.Key));
            if (count > 0)
            {
                Assert.Null(CommandBatch.TryReadAll(payload, count - 1, MaxCommandBytes));
                Assert.Null(CommandBatch.TryReadAll(payload.AsMemory(1), count, MaxCommandBytes));
                Assert.Null(CommandBatch.TryReadAll(payload.AsMemory(0, payload.Length - 1), count, MaxCommandBytes));
            }
        });

    [Fact]
    public void Arbitrary_bytes_never_throw_and_an_accepted_unsigned_batch_round_trips() =>
        Gen.Select(GenCommands, Gen.Int[0, 60], Gen.Byte.Array[1, 12]).Sample((commands, at, noise) =>
        {
            var bytes = Create(Formats.Unsigned, 1, 1, commands).Encoded.ToArray();
            noise.AsSpan(0, Math.Min(noise.Length, Math.Max(0, bytes.Length - at))).CopyTo(bytes.AsSpan(Math.Min(at, bytes.Length)));
            ReadOnlyMemory<byte> rest = bytes;
            if (CommandBatch.TryRead(ref rest, MaxCommandBytes) is not { } batch)
                return;

            var read = new List<ReadOnlyMemory<byte>>();
            foreach (var command in batch)
                read.Add(command);
            Assert.True(CommandBatch.Create(batch.Client, batch.FirstSequence, read).Encoded.Span.SequenceEqual(batch.Encoded.Span));
        });

    [Theory]
    [InlineData(0, 1, 1)]
    [InlineData(-1, 1, 1)]
    [InlineData(2, 1, 1)]
    [InlineData(int.MaxValue, 1, 1)]
    [InlineData(1, 0, 1)]
    [InlineData(1, -5, 1)]
    [InlineData(1, CommandBatch.MaxSequence + 1, 1)]
    [InlineData(1, 1, 2)]
    [InlineData(1, 1, -1)]
    [InlineData(1, 1, int.MaxValue)]
    public void A_header_that_does_not_match_the_body_is_rejected(int count, long first, int bodyLength)
    {
        var bytes = new byte[CommandBatch.HeaderSize + 1];
        CommandBatch.WriteHeader(bytes, new ClientId(1), first, count, bodyLength);
        ReadOnlyMemory<byte> rest = bytes;

        Assert.Null(CommandBatch.TryRead(ref rest, MaxCommandBytes));
        Assert.Equal(bytes.Length, rest.Length);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_command_longer_than_allowed_is_refused(bool isSigned)
    {
        ReadOnlyMemory<byte> bytes = Create(Formats.Of(isSigned), 1, 1, [new byte[MaxCommandBytes + 1]]).Encoded;

        Assert.Null(CommandBatch.TryRead(ref bytes, MaxCommandBytes));
        Assert.NotNull(CommandBatch.TryRead(ref bytes, MaxCommandBytes + 1));
    }

    [Fact]
    public void A_length_is_read_as_it_was_written() =>
        Gen.OneOf(Gen.Int[0, 300], Gen.Int[0, int.MaxValue]).Sample(value =>
        {
            var bytes = new byte[Varint.MaxSize];
            var size = Varint.Write(bytes, value);
            ReadOnlySpan<byte> rest = bytes.AsSpan(0, size);

            Assert.Equal(Varint.SizeOf(value), size);
            Assert.True(Varint.TryRead(ref rest, out var read));
            Assert.Equal(value, read);
            Assert.True(rest.IsEmpty);
        });

    [Fact]
    public void A_length_has_one_encoding_only() =>
        Gen.Byte.Array[0, 8].Sample(bytes =>
        {
            ReadOnlySpan<byte> rest = bytes;
            if (!Varint.TryRead(ref rest, out var value))
                return;
            var again = new byte[Varint.MaxSize];
            var size = Varint.Write(again, value);
            Assert.True(bytes.AsSpan(0, bytes.Length - rest.Length).SequenceEqual(again.AsSpan(0, size)));
        });

    [Theory]
    [InlineData("")]
    [InlineData("80")]
    [InlineData("8000")]
    [InlineData("FF00")]
    [InlineData("8080808008")]
    [InlineData("FFFFFFFF0F")]
    [InlineData("808080808001")]
    public void A_length_that_ends_early_is_too_large_or_not_in_its_shortest_form_is_refused(string hex)
    {
        ReadOnlySpan<byte> rest = Convert.FromHexString(hex);

        Assert.False(Varint.TryRead(ref rest, out _));
    }

    private static CommandBatch Create(Formats formats, ulong client, long first, IEnumerable<byte[]> commands) =>
        formats.CreateBatch(new ClientId(client), first, [.. commands.Select(command => (ReadOnlyMemory<byte>)command)]);
}
