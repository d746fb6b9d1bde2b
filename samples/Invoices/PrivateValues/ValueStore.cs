using Microsoft.Data.Sqlite;

namespace PrivateValues;

/// <summary>A stored value. A tombstone has no bytes, and remembers that the sender has erased the value.</summary>
public sealed record StoredValue(ValueKey Key, string Commitment, DateTimeOffset EraseAt, bool IsTombstone = false);

/// <summary>One member's values in SQLite. Each write is durable when it returns, and deleted bytes are overwritten. Thread-safe.</summary>
public sealed class ValueStore : IDisposable
{
    private const string Columns = "sender, id, commitment, erase_at, length(bytes) = 0";

    private readonly Lock _lock = new();
    private readonly SqliteConnection _database;

    public ValueStore(string directory)
    {
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(directory);
        else
            Directory.CreateDirectory(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        var source = new SqliteConnectionStringBuilder { DataSource = Path.Combine(directory, "values.db"), Pooling = false };
        _database = new SqliteConnection(source.ConnectionString);
        _database.Open();

        // A write-ahead log would keep deleted values. So can B-tree pages from which rows have moved, despite secure_delete.
        // A page of padding therefore puts each value on overflow pages, which never move.
        Run("""
            PRAGMA page_size = 4096; PRAGMA journal_mode = DELETE; PRAGMA synchronous = EXTRA;
            PRAGMA secure_delete = ON; PRAGMA temp_store = MEMORY;
            CREATE TABLE IF NOT EXISTS copies (sender, id, commitment, erase_at, padding, bytes, PRIMARY KEY (sender, id));
            CREATE INDEX IF NOT EXISTS expiry ON copies (erase_at);
            """);
    }

    public void Add(StoredValue entry, SaltedValue value) => Run(
        "INSERT INTO copies VALUES ($0, $1, $2, $3, zeroblob(4096), $4)",
        entry.Key.Sender, entry.Key.Id, entry.Commitment, entry.EraseAt.UtcTicks, value.Bytes);

    public StoredValue? Find(ValueKey key) =>
        Select($"SELECT {Columns} FROM copies WHERE sender = $0 AND id = $1", EntryOf, key.Sender, key.Id).SingleOrDefault();

    public SaltedValue? Read(ValueKey key, string commitment) => Select(
        "SELECT bytes FROM copies WHERE sender = $0 AND id = $1 AND commitment = $2 AND length(bytes) > 0",
        row => new SaltedValue((byte[])row[0]), key.Sender, key.Id, commitment).SingleOrDefault();

    public IReadOnlyList<StoredValue> From(string sender) => Select($"SELECT {Columns} FROM copies WHERE sender = $0", EntryOf, sender);

    public IReadOnlyList<string> Senders() => Select("SELECT DISTINCT sender FROM copies", row => row.GetString(0));

    public void ReplaceWithTombstone(ValueKey key) =>
        Run("UPDATE copies SET padding = NULL, bytes = x'' WHERE sender = $0 AND id = $1", key.Sender, key.Id);

    public void Delete(ValueKey key) => Run("DELETE FROM copies WHERE sender = $0 AND id = $1", key.Sender, key.Id);

    public void DeleteExpired(DateTimeOffset now) => Run("DELETE FROM copies WHERE erase_at <= $0", now.UtcTicks);

    public void Dispose() => _database.Dispose();

    private static StoredValue EntryOf(SqliteDataReader row) => new(
        new ValueKey(row.GetString(0), row.GetGuid(1)), row.GetString(2), new(row.GetInt64(3), TimeSpan.Zero), row.GetBoolean(4));

    private void Run(string sql, params object[] arguments)
    {
        lock (_lock)
        {
            using var command = CommandOf(sql, arguments);
            command.ExecuteNonQuery();
        }
    }

    private List<T> Select<T>(string sql, Func<SqliteDataReader, T> read, params object[] arguments)
    {
        lock (_lock)
        {
            using var command = CommandOf(sql, arguments);
            using var reader = command.ExecuteReader();
            var rows = new List<T>();
            while (reader.Read())
                rows.Add(read(reader));
            return rows;
        }
    }

    private SqliteCommand CommandOf(string sql, object[] arguments)
    {
        var command = new SqliteCommand(sql, _database);
        command.Parameters.AddRange(arguments.Select((argument, i) => new SqliteParameter($"${i}", argument)));
        return command;
    }
}
