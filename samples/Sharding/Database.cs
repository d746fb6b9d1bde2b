using System.Data.Common;
using Akka.Configuration;
using Akka.Persistence.Sql;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace Sharding;

/// <summary>The SQL database that the bank uses before it moves to the chain.</summary>
public sealed record Database(string ConnectionString, bool IsSqlite)
{
    public const string Journal = "akka.persistence.journal.sql";
    public const string SnapshotStore = "akka.persistence.snapshot-store.sql";
    public const string ReadJournal = "akka.persistence.query.journal.sql";

    /// <summary>Configures the plugins without making them the defaults.</summary>
    public Config Settings => ConfigurationFactory.ParseString($$"""
        {{Journal}} { {{Connection}}, tag-write-mode = Csv }
        {{SnapshotStore}} { {{Connection}} }
        {{ReadJournal}} {
          {{Connection}}, tag-read-mode = Csv, write-plugin = {{Journal}}, refresh-interval = 100ms, query-throttle-timeout = 1m
          journal-sequence-retrieval.ask-timeout = 1m
        }
        """).WithFallback(SqlPersistence.DefaultConfiguration);

    private string Connection => $"connection-string = \"\"\"{ConnectionString}\"\"\", provider-name = {(IsSqlite ? "SQLite.MS" : "PostgreSQL")}";

    public static Database? From(IConfiguration settings) =>
        (settings["sqlite"] ?? settings["postgres"]) is { } connection ? new Database(connection, settings["sqlite"] is not null) : null;

    /// <summary>Unlike the read journal, this also finds ids whose events are all deleted, or that have only snapshots.</summary>
    public IEnumerable<string> PersistenceIds()
    {
        using DbConnection connection = IsSqlite ? new SqliteConnection(ConnectionString) : new NpgsqlConnection(ConnectionString);
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = "SELECT persistence_id FROM journal UNION SELECT persistence_id FROM snapshot";
        using var rows = command.ExecuteReader();
        while (rows.Read())
            yield return rows.GetString(0);
    }
}
