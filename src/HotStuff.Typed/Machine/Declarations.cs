using System.Reflection;
using System.Text;
using System.Text.Json.Serialization.Metadata;

namespace HotStuff.Typed;

/// <summary>
/// The methods and tables of a state machine. Invalid declarations make its constructor throw, so its first test finds them.
/// </summary>
internal sealed class Declarations
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private readonly Dictionary<string, Handler> _handlers = new(StringComparer.Ordinal);
    private readonly string _machine;

    /// <exception cref="InvalidOperationException">A declaration is invalid.</exception>
    public Declarations(TypedStateMachine machine)
    {
        _machine = machine.GetType().Name;
        for (var type = machine.GetType(); type != typeof(TypedStateMachine); type = type.BaseType!)
        {
            foreach (var field in type.GetFields(Declared))
                AddField(field, machine);
            if (Array.Find(type.GetMethods(Declared), method => !method.IsPublic && IsHandler(method)) is { } hidden)
                throw Mistake($"{hidden.Name}({hidden.GetParameters()[0].ParameterType.Name}) must be public, or have another name");
            if (Array.Find(type.GetMembers(Declared | BindingFlags.Static), IsIndexWithSince) is { } index)
                throw Mistake($"[Since] has no effect on the index {index.Name}: pass the argument since to its constructor");
        }

        foreach (var method in machine.GetType().GetMethods(BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public))
            AddMethod(method, partRules: null, since: 1);
        var types = RecordTypes.Within(RootsIn(TypedJson.Latest), TypedJson.Latest);
        if (types.Select(type => RecordTypes.Problem(type, machine.LatestVersion)).FirstText() is { } problem)
            throw Mistake(problem);
        if (types.Select(MissingPart).FirstText() is { } missing)
            throw Mistake(missing);
        if (Handlers.Select(handler => UserParts.Problem(handler.Request)).FirstText() is { } unwatched)
            throw Mistake(unwatched);
        if (ResponseRetention.ProblemOf(machine) is { } retention)
            throw Mistake(retention);
    }

    public IReadOnlyCollection<Handler> Handlers => _handlers.Values;

    public List<(ITable Table, int Since)> Tables { get; } = [];

    public List<(IMachinePart Part, int Since)> Parts { get; } = [];

    /// <summary>Names any state or settings outside the tables. Call it after the constructor, which may create helpers.</summary>
    public string? WhyNotReplicated(TypedStateMachine machine) =>
        new HeldObjects(machine, [.. Tables.Select(one => one.Table), .. Parts.Select(one => one.Part)]).Problems.ToList()
            is [_, ..] problems
            ? $"{_machine}: {string.Join("; ", problems)}"
            : null;

    /// <summary>The service's own commands and queries in a version.</summary>
    public IEnumerable<Handler> OwnHandlersIn(int version) => Handlers.Where(handler => handler.Since <= version && !handler.IsOfPart);

    /// <summary>The types of the service's own requests, responses and rows in a version.</summary>
    public IEnumerable<Type> RootsIn(int version) =>
    [
        .. OwnHandlersIn(version).SelectMany(handler => (Type[])[handler.Request, handler.Answer]),
        .. Tables.Where(one => one.Since <= version).Select(one => one.Table.GetType().GenericTypeArguments[1]),
    ];

    public KeyFormat KeyFormatOf(ReadOnlySpan<byte> tableName)
    {
        foreach (var (table, _) in Tables)
        {
            if (Ascii.Equals(tableName, table.Name))
                return table.KeyFormat;
        }

        throw new InvalidOperationException("A row belongs to no table.");
    }

    /// <summary>Null if the version lacks a method of this name and kind.</summary>
    public Handler? Find(ReadOnlySpan<byte> name, bool isQuery, int version)
    {
        Span<char> letters = stackalloc char[name.Length];
        letters = letters[..Encoding.UTF8.GetChars(name, letters)];
        return _handlers.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(letters, out var found)
            && found.IsQuery == isQuery && found.Since <= version
            ? found
            : null;
    }

    private static bool IsHandler(MethodInfo method) => method.Name is "Apply" or "Query" && method.GetParameters() is [var request]
        && AnswersOf(request.ParameterType, method.Name == "Query").Length > 0;

    private static bool IsIndexWithSince(MemberInfo member) =>
        ((member as FieldInfo)?.FieldType ?? (member as PropertyInfo)?.PropertyType) is { IsGenericType: true } type
        && (type.GetGenericTypeDefinition() == typeof(TableIndex<,>) || type.GetGenericTypeDefinition() == typeof(TableIndex<>))
        && TypedJson.SinceOf(member) > 1;

    private static Type[] AnswersOf(Type request, bool isQuery) =>
    [
        .. request.GetInterfaces()
            .Where(one => one.IsGenericType && one.GetGenericTypeDefinition() == (isQuery ? typeof(IQuery<>) : typeof(ICommand<>)))
            .Select(one => one.GenericTypeArguments[0]),
    ];

    private void AddField(FieldInfo field, TypedStateMachine machine)
    {
        var (name, value) = (HeldObjects.NameOf(field), field.GetValue(machine));
        if (HeldObjects.CanChange(field, value))
            throw Mistake($"{name} can change, and replicas keep only read-only fields of type Table: use a table, or make it immutable");
        if (!field.FieldType.IsAssignableTo(typeof(ITable)) && !field.FieldType.IsAssignableTo(typeof(IMachinePart)))
            return;
        var since = Math.Max(TypedJson.SinceOf(field), TypedJson.SinceOf(field.DeclaringType!.GetProperty(name, Declared)));
        if (value is ITable table)
            AddTable(table, since, machine);
        else if (value is IMachinePart part)
            AddPart(part, since, machine);
        else
            throw Mistake($"{name} must be initialized where it is declared, not in a constructor");
    }

    private void AddTable(ITable table, int since, TypedStateMachine machine)
    {
        if (Tables.Exists(other => other.Table.Name == table.Name))
            throw Mistake($"two tables are called {table.Name}");
        if (table.Indexes.Select(index => index.Declaration).FirstOrDefault(index => index.Since > machine.LatestVersion) is { } late)
            throw Mistake($"the index {late.Name} needs version {late.Since}: override LatestVersion, which is {machine.LatestVersion}");
        table.Attach(machine.State, since);
        Tables.Add((table, since));
    }

    private void AddPart(IMachinePart part, int since, TypedStateMachine machine)
    {
        if (Parts.Exists(other => other.Part.GetType() == part.GetType()))
            throw Mistake($"it has two fields of type {part.GetType().Name}: keep one");
        var rules = part.Attach(machine, since);
        foreach (var method in rules.GetType().GetMethods())
            AddMethod(method, rules, since);
        Parts.Add((part, since));
    }

    private string? MissingPart(Type type) =>
        type.GetCustomAttribute<NeedsPartAttribute>()?.Part is { } needed && !Parts.Exists(one => one.Part.GetType() == needed)
            ? $"a record has a {type.Name}, so add a read-only field of type {needed.Name}"
            : null;

    private void AddMethod(MethodInfo method, object? partRules, int since)
    {
        if (method.Name is not ("Apply" or "Query"))
            return;
        var isQuery = method.Name == "Query";
        if (method.GetParameters() is not [{ ParameterType: { IsAbstract: false, IsGenericType: false } request }]
            || AnswersOf(request, isQuery) is not [var answer])
        {
            throw Mistake($"{method} needs one parameter, a record that is an {(isQuery ? "IQuery" : "ICommand")} and not generic");
        }

        if (isQuery && request.IsDefined(typeof(TimerOnlyAttribute)))
            throw Mistake($"{request.Name} is a query, which no timer can run: remove [TimerOnly]");
        if (request.IsDefined(typeof(TimerOnlyAttribute)) && request.IsDefined(typeof(ClientsMaySendAttribute)))
            throw Mistake($"{request.Name} has both [TimerOnly] and [ClientsMaySend]: remove one");
        var returned = answer == typeof(Nothing) ? typeof(void) : answer;
        if (method.ReturnType != returned)
            throw Mistake($"{method.Name}({request.Name}) must return {RecordTypes.NameOf(returned)}, as {request.Name} declares");
        if (!_handlers.TryAdd(request.Name, new Handler(method, request, answer, isQuery, partRules, since)))
            throw Mistake($"two commands or queries are called {request.Name}");
    }

    private InvalidOperationException Mistake(string problem) => new($"{_machine}: {problem}.");
}

/// <summary>The method for one command or query, of the service or of an <see cref="IMachinePart"/> that begins in a version.</summary>
internal sealed class Handler(MethodInfo method, Type request, Type answer, bool isQuery, object? partRules, int partSince)
{
    private readonly MethodInvoker _invoker = MethodInvoker.Create(method);
    private (JsonRules Rules, JsonTypeInfo Request, JsonTypeInfo Answer) _json;

    public Type Request => request;

    public Type Answer => answer;

    public bool IsQuery => isQuery;

    public bool IsOfPart => partRules is not null;

    public int Since { get; } = Math.Max(partSince, TypedJson.SinceOf(request));

    /// <summary>The first version in which only a timer may run the command.</summary>
    public int TimerOnlySince { get; } = request.GetCustomAttribute<TimerOnlyAttribute>()?.Since ?? int.MaxValue;

    public object? Invoke(IServiceRules machine, object record) => _invoker.Invoke(partRules ?? machine, record);

    public (JsonTypeInfo Request, JsonTypeInfo Answer) JsonIn(JsonRules rules)
    {
        if (_json.Rules != rules)
            _json = (rules, TypedJson.In(rules).GetTypeInfo(request), TypedJson.In(rules).GetTypeInfo(answer));
        return (_json.Request, _json.Answer);
    }
}
