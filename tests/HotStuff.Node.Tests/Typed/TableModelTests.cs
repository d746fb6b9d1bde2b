using static HotStuff.Typed.Tests.ModelKeys;

namespace HotStuff.Typed.Tests;

/// <summary>Runs seeded random operations on a table with indexes, and on a dictionary that LINQ filters and sorts.</summary>
[Trait("Run", "long")]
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
        private static readonly TableIndex<TKey, Row> Links = TableIndex.Many<TKey, Row>("links", row => [row.Link, row.Other, row.Link]);
        private static readonly TableIndex<int?, Row> Codes = TableIndex.Many("codes", (Row row) => row.Codes, unique: true);
        private static readonly TableIndex<(string?, TKey), Row> Words = TableIndex.Many("words", (Row row) => row.Words);

        private readonly int _format = Latest.Format - (seed / 2 % Latest.Format);
        private readonly Random _random = new(seed);
        private readonly Table<TKey, Row> _table = new("rows", Link, Number, Name, Links, Codes, Words);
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
            await using var chain = new InMemoryClient(machine) { TypedFormat = _format };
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
            Compare(_table.ByKey(), (key, _) => [key]);
            Compare(_table.By(Link), (_, row) => [row.Link]);
            Compare(_table.By(Number), (_, row) => [row.Number]);
            Compare(_table.By(Name), (_, row) => row.Name is null ? [] : [(row.Name, row.Number is null, row.Link)]);
            Compare(_table.By(Links), (_, row) => [row.Link, row.Other], hasMany: true);
            Compare(_table.By(Codes), (_, row) => [.. row.Codes ?? []], hasMany: true);
            Compare(_table.By(Words), (_, row) => [.. row.Words.Where(word => word.Item1 is not null)], hasMany: true);
        }

        private void Write(TKey key)
        {
            if (_isQuery)
                return;
            var (name, code) = (OneIn(4) ? null : Any<string>(), OneIn(4) ? (int?)null : _random.Next(200));
            var row = new Row(Any(_model.Keys), OneIn(2) ? null : Any<int>(), name, Any(_model.Keys), code, _random.Next(5));
            if (_model.TryGetValue(key, out var old) && OneIn(2))
                row = old with { Other = row.Other, CodeCount = row.CodeCount };
            var others = _model.Where(other => !other.Key.Equals(key)).Select(other => other.Value).ToList();
            var isDuplicate = (row.Number is not null && others.Exists(other => other.Number == row.Number))
                || others.SelectMany(other => other.Codes ?? []).Intersect(row.Codes ?? []).Any(shared => shared is not null);
            if (OneIn(3))
                Assert.Equal(_model.Remove(key), _table.Remove(key));
            else if (isDuplicate)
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
        private void Compare<TOrder>(TableRange<TOrder, TKey, Row> range, Func<TKey, Row, object?[]> keysOf, bool hasMany = false)
        {
            var (bounds, filters, sign) = (new List<Predicate<object>>(), new List<Func<TKey, Row, bool>>(), 1);
            var mayBeWithin = true;
            for (var steps = _random.Next(5); steps > 0; steps--)
            {
                if (OneIn(3))
                    (range, sign) = (range.Descending(), -1);
                else if (OneIn(4))
                    filters.Add(Filter(ref range));
                else
                    bounds.Add(Narrow(ref range, ref mayBeWithin, [.. (OneIn(4) ? All() : After(null)).Select(entry => (TOrder)entry.Order)]));
            }

            Same(Listed(null).Select(entry => entry.Row), range);

            Entry? last = null;
            var met = new HashSet<TKey>();
            using var loop = range.GetEnumerator();
            for (var i = 0; i < MaxLoops && (i == 0 || last is not null); i++)
            {
                last = After(last).Find(entry => (!hasMany || met.Add(entry.Row.Key)) && IsAccepted(entry));
                Same<KeyValuePair<TKey, Row>>(last is null ? [] : [last.Row], loop.MoveNext() ? [loop.Current] : []);
                Disturb();
            }

            (last, var cursor) = (null, "");
            for (var i = 0; i < MaxLoops && cursor is not null; i++)
            {
                var size = _random.Next(1, 8);
                var (expected, page) = (Listed(last).Take(size).ToList(), range.ToPage(size, cursor, KeyValuePair.Create));
                Same(expected.Select(entry => entry.Row), page.Items);
                Same(expected.Select(entry => entry.Row.Value), range.ToPage(size, cursor).Items);
                (last, cursor) = (expected.LastOrDefault(), page.Next);
                Assert.Equal(expected.Count == size && After(last).Count > 0, page.Next is not null);
                Disturb();
            }

            int CompareEntries(Entry a, Entry b) => sign * KeyOrder.Compare((a.Order, a.Row.Key), (b.Order, b.Row.Key));

            bool IsAccepted(Entry entry) => filters.TrueForAll(filter => filter(entry.Row.Key, entry.Row.Value));

            IEnumerable<Entry> All() =>
                _model.SelectMany(row => keysOf(row.Key, row.Value).OfType<object>().Distinct(), (row, key) => new Entry(key, row));

            List<Entry> After(Entry? position) =>
            [
                .. All().Where(entry => bounds.TrueForAll(bound => bound(entry.Order)))
                    .Where(entry => position is null || CompareEntries(entry, position) > 0)
                    .Order(Comparer<Entry>.Create(CompareEntries)),
            ];

            IEnumerable<Entry> Listed(Entry? position) => After(null).DistinctBy(entry => entry.Row.Key).Where(IsAccepted)
                .Where(entry => position is null || CompareEntries(entry, position) > 0);

            // All scans of a request share one cursor, which another scan moves.
            void Disturb()
            {
                if (OneIn(4))
                    Write(last is not null && OneIn(2) ? last.Row.Key : Any(_model.Keys));
                if (OneIn(6))
                    Assert.Equal(_model.Count > 0, _table.ByKey().Descending().Any());
            }
        }

        private Func<TKey, Row, bool> Filter<TOrder>(ref TableRange<TOrder, TKey, Row> range)
        {
            var (count, other) = (_random.Next(5), Any(_model.Keys));
            bool Condition(TKey key, Row row) => row.CodeCount != count && !key.Equals(other);
            range = range.Filter(Condition);
            return Condition;
        }

        /// <summary>Returns the model's filter. Before format 5, a second Within is allowed, and starts at the first part.</summary>
        private Predicate<object> Narrow<TOrder>(ref TableRange<TOrder, TKey, Row> range, ref bool mayBeWithin, List<TOrder> used)
        {
            var (a, b) = (Any(used), Any(used));
            var parts = LeadingOf(a!);
            var kind = _random.Next(parts is [] || !mayBeWithin ? 4 : 7);
            mayBeWithin &= kind < 4 || _format < 5;
            (TableRange<TOrder, TKey, Row> Range, Predicate<object> Filter) next = kind switch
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

        private sealed record Entry(object Order, KeyValuePair<TKey, Row> Row);

        /// <summary>The lists are computed, so that equal rows compare as equal.</summary>
        private sealed record Row(TKey Link, int? Number, string? Name, TKey Other, int? Code, int CodeCount)
        {
            internal IEnumerable<int?>? Codes => CodeCount == 4 ? null : Enumerable.Range(0, CodeCount).Select(i => Code - (i * 37));

            internal IEnumerable<(string?, TKey)> Words => [(Name, Link), (Name, Other), (Number is null ? null : "", Link)];
        }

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
