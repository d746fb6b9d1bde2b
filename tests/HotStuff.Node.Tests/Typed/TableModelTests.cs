using static HotStuff.Typed.Tests.ModelKeys;

namespace HotStuff.Typed.Tests;

/// <summary>Runs seeded random operations on a table with indexes, and on a dictionary that LINQ filters and sorts.</summary>
public sealed class TableModelTests
{
    private interface IRun
    {
        Task RunAsync(bool isOnDisk);
    }

    [Fact]
    public Task A_table_and_its_ranges_match_the_model() => new Run<(bool, int, string)>(seed: 0).RunAsync(isOnDisk: false);

    [Theory]
    [InlineData(typeof(string))]
    [InlineData(typeof(long))]
    [InlineData(typeof(Guid))]
    [InlineData(typeof(DateTimeOffset))]
    [InlineData(typeof((string, string, long)))]
    [InlineData(typeof(Nested))]
    [InlineData(typeof((bool, byte, sbyte, short, ushort, uint, char, bool, int)))]
    [Trait("Run", "long")]
    public async Task Every_kind_of_key_matches_the_model_in_memory_and_on_disk(Type key)
    {
        for (var seed = 0; seed < 2 * TestDepth.Of(4); seed++)
            await ((IRun)Activator.CreateInstance(typeof(Run<>).MakeGenericType(key), seed)!).RunAsync(isOnDisk: seed % 2 == 1);
    }

    private readonly record struct Shift(Level Level, DateOnly Day);

    private sealed record Nested(Shift Shift, (bool, Guid) Pair, DateTimeOffset At);

    private sealed class Run<TKey>(int seed) : IRun
        where TKey : notnull
    {
        private const int Requests = 40;
        private const int MaxLoops = 12;

        private static readonly TableIndex<TKey, Row> Link = new("link", row => row.Link);
        private static readonly TableIndex<int?, Row> Number = new("n", row => row.Number, unique: true);
        private static readonly TableIndex<(string?, bool, TKey), Row> Name = new("name", row => (row.Name, row.Number is null, row.Link));

        private readonly Random _random = new(seed);
        private readonly Table<TKey, Row> _table = new("rows", Link, Number, Name);
        private Dictionary<TKey, Row> _model = [];
        private bool _isQuery;

        public async Task RunAsync(bool isOnDisk)
        {
            var (request, isRolledBack) = (0, false);
            Exception? failure = null;
            var machine = new Machine(_table, () =>
            {
                failure ??= Record.Exception(Operate);
                return isRolledBack;
            });
            await using var chain = new InMemoryClient(machine) { TypedFormat = 4 - (seed / 2 % 4) };
            using var disk = isOnDisk ? new StateOnDisk(machine) : null;
            var client = new TypedClient(chain);
            for (; request < Requests && failure is null; request++)
            {
                (_isQuery, isRolledBack) = (request > 0 && OneIn(5), OneIn(5));
                var before = _model.ToDictionary();
                var refusal = await Record.ExceptionAsync(() => _isQuery ? client.QueryAsync(new Ask()) : client.SendAsync(new Do()));
                Assert.True(isRolledBack ? refusal is RefusedException { Kind: RefusalKind.Refused } : refusal is null, $"{refusal}");
                _model = isRolledBack ? before : _model;
                if (OneIn(4))
                    disk?.WriteBatch();
            }

            Assert.True(failure is null, $"seed {seed}, request {request}: {failure}");
        }

        private bool OneIn(int cases) => _random.Next(cases) == 0;

        private T Any<T>() => (T)Draw(Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T), _random);

        /// <summary>Prefers a value that is in use.</summary>
        private T Any<T>(IEnumerable<T> used) => used.ToList() is [_, ..] values && !OneIn(3) ? values[_random.Next(values.Count)] : Any<T>();

        private void Operate()
        {
            for (var writes = _random.Next(4); writes > 0; writes--)
                Write(Any<TKey>());
            CompareTable();
            Compare(_table.ByKey(), row => row.Key);
            Compare(_table.By(Link), row => row.Value.Link);
            Compare(_table.By(Number), row => row.Value.Number);
            Compare(_table.By(Name), row => row.Value.Name is null ? null : (row.Value.Name, row.Value.Number is null, row.Value.Link));
        }

        private void Write(TKey key)
        {
            if (_isQuery)
                return;
            var row = new Row(Any(_model.Keys), OneIn(2) ? null : Any<int>(), OneIn(4) ? null : Any<string>());
            if (OneIn(3))
                Assert.Equal(_model.Remove(key), _table.Remove(key));
            else if (row.Number is not null && _model.Any(other => !other.Key.Equals(key) && other.Value.Number == row.Number))
                Assert.Throws<DuplicateKeyException>(() => _table[key] = row);
            else
                _model[key] = _table[key] = row;
        }

        private void CompareTable()
        {
            var (key, limit, rows) = (Any(_model.Keys), Any(_model.Keys), _model.OrderBy(row => row.Key, KeyOrder).ToList());
            Assert.Equal((rows.Count, _model.ContainsKey(key)), (_table.Count, _table.ContainsKey(key)));
            Assert.Equal((_model.TryGetValue(key, out var expected), expected), (_table.TryGetValue(key, out var actual), actual));
            if (expected is null)
                Assert.Throws<KeyNotFoundException>(() => _table[key]);
            else
                Assert.Equal(expected, _table[key]);
            Same(rows, _table);
            Same(rows, _table.Keys.Zip(_table.Values, KeyValuePair.Create));
            var from = rows.FindAll(row => KeyOrder.Compare(row.Key, key) >= 0);
            Same(from, _table.From(key));
            Same(from.Where(row => KeyOrder.Compare(row.Key, limit) < 0), _table.Between(key, limit));
            if (LeadingOf(key) is [var first, .. var rest] parts)
                Same(rows.Where(row => StartsWith(row.Key, parts)), rest is [] ? _table.Within(first) : _table.Within(first, rest[0], rest[1..]));
        }

        /// <summary>Chains random operations, and reads the range at once, in a loop that writes, and in pages with writes between them.</summary>
        private void Compare<TOrder>(TableRange<TOrder, TKey, Row> range, Func<KeyValuePair<TKey, Row>, object?> orderOf)
        {
            var (filters, sign) = (new List<Predicate<object>>(), 1);
            for (var steps = _random.Next(5); steps > 0; steps--)
            {
                if (OneIn(3))
                    (range, sign) = (range.Descending(), -1);
                else
                    filters.Add(Narrow(ref range, [.. (OneIn(4) ? [.. _model] : After(null)).Select(orderOf).OfType<TOrder>()]));
            }

            Same(After(null), range);

            KeyValuePair<TKey, Row>? last = null;
            using var loop = range.GetEnumerator();
            for (var i = 0; i < MaxLoops && (i == 0 || last is not null); i++)
            {
                var expected = After(last).Take(1);
                last = loop.MoveNext() ? loop.Current : null;
                Same(expected, last is { } row ? [row] : []);
                Disturb();
            }

            (last, var cursor) = (null, "");
            for (var i = 0; i < MaxLoops && cursor is not null; i++)
            {
                var (size, rest) = (_random.Next(1, 8), After(last));
                var page = range.ToPage(size, cursor, KeyValuePair.Create);
                Same(rest.Take(size), page.Items);
                Same(rest.Take(size).Select(row => row.Value), range.ToPage(size, cursor).Items);
                Assert.Equal(rest.Count > size, page.Next is not null);
                (last, cursor) = (page.Items.IsEmpty ? null : page.Items[^1], page.Next);
                Disturb();
            }

            int CompareRows(KeyValuePair<TKey, Row> a, KeyValuePair<TKey, Row> b) => sign * KeyOrder.Compare((orderOf(a), a.Key), (orderOf(b), b.Key));

            List<KeyValuePair<TKey, Row>> After(KeyValuePair<TKey, Row>? position) =>
            [
                .. _model.Where(row => orderOf(row) is { } key && filters.TrueForAll(filter => filter(key)))
                    .Where(row => position is null || CompareRows(row, position.Value) > 0)
                    .Order(Comparer<KeyValuePair<TKey, Row>>.Create(CompareRows)),
            ];

            // All scans of a request share one cursor, which another scan moves.
            void Disturb()
            {
                if (OneIn(4))
                    Write(last is { } row && OneIn(2) ? row.Key : Any(_model.Keys));
                if (OneIn(6))
                    Assert.Equal(_model.Count > 0, _table.ByKey().Descending().Any());
            }
        }

        /// <summary>Returns the model's filter. Every Within starts at the key's first part, as it has in stored blocks.</summary>
        private Predicate<object> Narrow<TOrder>(ref TableRange<TOrder, TKey, Row> range, List<TOrder> used)
        {
            var (a, b) = (Any(used), Any(used));
            var parts = LeadingOf(a!);
            (TableRange<TOrder, TKey, Row> Range, Predicate<object> Filter) next = _random.Next(parts is [] ? 4 : 7) switch
            {
                0 => (range.EqualTo(a), key => key.Equals(a)),
                1 => (range.From(a), key => KeyOrder.Compare(key, a) >= 0),
                2 => (range.Before(a), key => KeyOrder.Compare(key, a) < 0),
                3 => (range.Between(a, b), key => KeyOrder.Compare(key, a) >= 0 && KeyOrder.Compare(key, b) < 0),
                _ => (parts is [var first] ? range.Within(first) : range.Within(parts[0], parts[1], parts[2..]), key => StartsWith(key, parts)),
            };
            range = next.Range;
            return next.Filter;
        }

        private object[] LeadingOf(object key) => PartsOf(key) is [_, ..] parts ? parts[..(1 + _random.Next(parts.Length))] : [];

        private static bool StartsWith(object key, object[] parts) => PartsOf(key).Take(parts.Length).SequenceEqual(parts);

        private static void Same<T>(IEnumerable<T> expected, IEnumerable<T> actual) => Assert.Equal(expected.ToList(), actual.ToList(), EqualityComparer<T>.Default);

        private sealed record Row(TKey Link, int? Number, string? Name);

        /// <summary>The function returns whether to refuse the request. The neighbors' rows must appear in no range.</summary>
        private sealed class Machine(Table<TKey, Row> table, Func<bool> work) : TypedStateMachine
        {
            private readonly Table<int, int> _before = new("row");
            private readonly Table<int, int> _after = new("rows!");

            public Table<TKey, Row> Rows { get; } = table;

            public string Apply(Do command) => Query(new Ask());

            public string Query(Ask query)
            {
                Refuse(work(), Problem.SoldOut);
                return "";
            }

            protected override void Begin(int version) => _before[1] = _after[1] = 1;
        }
    }
}
