namespace HotStuff.Typed.Tests;

public sealed record Person(string? Mail, string? City = null, int? Age = null);

/// <summary>A chain with one table, on which a test runs its functions as commands.</summary>
internal sealed class Register : IDisposable
{
    public static readonly TableIndex<string, Person> Mail = new("mail", person => person.Mail, unique: true);
    public static readonly TableIndex<int?, Person> Age = new("age", person => person.Age);
    public static readonly TableIndex<(string? City, bool HasMail), Person> City = new("city", person => (person.City, person.Mail is not null));

    private readonly TypedClient _client;
    private Action<Table<int, Person>> _work = _ => { };
    private StateOnDisk? _disk;

    public Register(params TableIndex<Person>[] indexes)
    {
        Machine = new People(people => _work(people), indexes);
        Chain = new InMemoryClient(Machine);
        _client = new TypedClient(Chain);
    }

    public TypedStateMachine Machine { get; }

    public InMemoryClient Chain { get; }

    /// <summary>Call it before the first command.</summary>
    public void UseDisk() => _disk = new StateOnDisk(Machine);

    public void WriteBatch() => _disk?.WriteBatch();

    /// <summary>An assertion that fails in the function fails the command.</summary>
    public Task<string> RunAsync(Action<Table<int, Person>> work)
    {
        _work = work;
        return _client.SendAsync(new Do());
    }

    public Task<RefusedException> RefusalAsync(Action<Table<int, Person>> work) => Assert.ThrowsAsync<RefusedException>(() => RunAsync(work));

    /// <summary>Queries the keys of a city's people who have a mail address, in descending order.</summary>
    public Task<TablePage<int>> ListAsync(string city, int size, string? cursor) => _client.QueryAsync(new ListCity(city, size, cursor));

    public void Dispose() => _disk?.Dispose();

    private sealed record ListCity(string Name, int Size, string? Cursor) : IQuery<TablePage<int>>;

    private sealed class People(Action<Table<int, Person>> work, TableIndex<Person>[] indexes) : TypedStateMachine
    {
        private readonly Table<int, Person> _people = new("people", indexes);

        public override int LatestVersion => 2;

        public string Apply(Do command)
        {
            work(_people);
            return "";
        }

        public TablePage<int> Query(ListCity list) =>
            _people.By(City).EqualTo((list.Name, true)).Descending().ToPage(list.Size, list.Cursor, (key, _) => key);
    }
}
