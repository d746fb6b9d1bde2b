using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// A proposed configuration and its approvals. It needs identity signatures from n-f validators of both the current and the next epoch.
/// Immutable.
/// </summary>
internal sealed class NextEpoch
{
    /// <summary>Maximum file size in bytes. The file of a salvage has all earlier epochs.</summary>
    public const int MaxFileBytes = Genesis.MaxBytesWithHandovers;

    private StrongBox<Digest>? _digest;

    internal NextEpoch(EpochConfiguration configuration, ImmutableArray<SignatureShare> approvals)
    {
        Configuration = configuration;
        Approvals = approvals;
    }

    /// <summary>The proposed configuration.</summary>
    public EpochConfiguration Configuration { get; }

    /// <summary>Approvals, sorted by replica. A replica that rotates keys approves once with each epoch's key.</summary>
    public ImmutableArray<SignatureShare> Approvals { get; }

    /// <summary>How a salvage ends the current epoch. Only its file has this, and the digest does not cover it.</summary>
    public UnverifiedEnd? End { get; init; }

    /// <summary>Approving replicas, in ascending order.</summary>
    public IEnumerable<ReplicaId> Approvers => Approvals.Select(approval => approval.Signer).Distinct();

    /// <summary>Configuration digest, which operators compare before approving.</summary>
    public Digest Digest => (_digest ??= new StrongBox<Digest>(Digest.Of(EpochFile.Canonical(Configuration.Terms)))).Value;

    /// <summary>Drafts the next epoch. Omitted settings stay unchanged.</summary>
    /// <param name="current">The current epoch.</param>
    /// <param name="validators">
    /// The next validators. New ones are numbered from <see cref="EpochConfiguration.NextReplica"/>. An observer among them is promoted.
    /// </param>
    /// <param name="protocol">One of <see cref="ProtocolRules.Names"/>.</param>
    /// <param name="leaders">One of <see cref="LeaderElections.Names"/>. Null selects the protocol's mandatory election, if any.</param>
    /// <param name="limits">The protocol limits. The block version cannot change, and the typed format cannot decrease.</param>
    /// <param name="stateMachineVersion">The state machine version.</param>
    /// <param name="commitments">New group commitments, if the scheme has any.</param>
    /// <param name="salvage">The restored block from which the chain continues.</param>
    /// <exception cref="ConfigurationProblemException">The configuration is invalid.</exception>
    public static NextEpoch Draft(
        EpochConfiguration current,
        IEnumerable<Validator>? validators = null,
        string? protocol = null,
        string? leaders = null,
        ProtocolLimits? limits = null,
        int? stateMachineVersion = null,
        IEnumerable<string>? commitments = null,
        Salvage? salvage = null) =>
        DraftWithObservers(current, observers: null, validators, protocol, leaders, limits, stateMachineVersion, commitments, salvage);

    /// <summary>Like <see cref="Draft"/>. If <paramref name="observers"/> is null, all stay that do not become validators.</summary>
    internal static NextEpoch DraftWithObservers(
        EpochConfiguration current,
        IEnumerable<Validator>? observers,
        IEnumerable<Validator>? validators = null,
        string? protocol = null,
        string? leaders = null,
        ProtocolLimits? limits = null,
        int? stateMachineVersion = null,
        IEnumerable<string>? commitments = null,
        Salvage? salvage = null,
        OwnerChanges? owners = null,
        RevocationList? revoked = null)
    {
        var members = validators is null ? current.Validators : [.. validators.OrderBy(validator => validator.Replica)];
        observers ??= current.Observers.ExceptBy(members.Select(member => member.Replica), observer => observer.Replica);
        ImmutableArray<Validator> observing = [.. observers.OrderBy(observer => observer.Replica)];
        var terms = current.Terms with
        {
            Epoch = current.Epoch.Next,
            Validators = members,
            Observers = observing,
            NextReplica = members.Concat(observing).Select(node => node.Replica.Index + 1).Append(current.NextReplica).Max(),
            Protocol = protocol ?? current.Protocol,
            Leaders = leaders ?? (ProtocolRules.ResilienceOf(protocol ?? current.Protocol) == Resilience.OneFifth
                ? LeaderElections.DefaultOf(protocol ?? current.Protocol)
                : current.Leaders),
            Limits = (limits ?? current.Limits) with
            {
                BatchDigests = current.Limits.BatchDigests,
                StateMachine = limits?.StateMachine ?? current.Limits.StateMachine,
                TypedFormat = Math.Max(current.Limits.TypedFormat, limits?.TypedFormat ?? 1),
                History = EpochRules.HistoryAfter(current.Limits, salvage),
                HistoryId = current.Limits.HistoryId,
                Revoked = revoked ?? RevocationList.Empty,
            },
            StateMachineVersion = stateMachineVersion ?? current.StateMachineVersion,
            Commitments = commitments is null ? current.Commitments : [.. commitments],
            Salvage = salvage,
        };
        return After(current, (owners ?? new OwnerChanges()).ApplyTo(terms, current.Terms));
    }

    /// <summary>Validates the terms as the successor of an epoch, and gives them the id of their history.</summary>
    internal static NextEpoch After(EpochConfiguration current, EpochTerms terms)
    {
        var next = EpochConfiguration.Create("the next epoch", EpochRules.InHistory(current, terms.Normalized()));
        return EpochRules.WhyNot(current, next) is { } problem
            ? throw new ConfigurationProblemException($"the next epoch: {problem}")
            : new NextEpoch(next, []);
    }

    /// <summary>Reads an epoch file.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unreadable or invalid.</exception>
    public static NextEpoch Load(string path) => EpochFile.Decode(path, ConfigurationFile.Read(path, MaxFileBytes));

    /// <summary>Decodes an epoch change; null unless encoded exactly as by <see cref="ToChange"/>.</summary>
    public static NextEpoch? TryRead(CommandBatch change) => TryReadWith(change, validate: null);

    /// <summary>Like <see cref="TryRead"/>, for a caller that caches the slow validation of the keys.</summary>
    internal static NextEpoch? TryReadWith(CommandBatch change, Func<EpochTerms, EpochConfiguration>? validate)
    {
        if (!EpochChange.IsChange(change))
            return null;
        try
        {
            var content = EpochChange.ConfigurationOf(change);
            var next = EpochFile.Decode("the change", content, validate);
            return EpochChange.NextOf(change) == next.Configuration.Epoch
                && EpochChange.SalvageOf(change) == next.Configuration.Salvage
                && EpochFile.Encode(next, indented: false).AsSpan().SequenceEqual(content.Span)
                ? next
                : null;
        }
        catch (ConfigurationProblemException)
        {
            return null;
        }
    }

    /// <summary>Writes or replaces the file.</summary>
    /// <exception cref="ConfigurationProblemException">The file cannot be written.</exception>
    public void Save(string path) => ConfigurationFile.Replace(path, EpochFile.Encode(this, indented: true));

    /// <summary>Adds an approval, replacing any earlier one by the same key.</summary>
    public NextEpoch Approve(IReplicaSigner signer)
    {
        var approval = new SignatureShare(signer.Replica, signer.Sign(Statement));
        return With([approval], End);
    }

    /// <summary>Adds the approvals of another copy.</summary>
    /// <exception cref="ConfigurationProblemException">The configurations differ.</exception>
    public NextEpoch Merge(NextEpoch other)
    {
        return other.Digest == Digest
            ? With(other.Approvals, End is null ? null : End with { Shares = [.. End.Shares.Union(other.End?.Shares ?? [])] })
            : throw new ConfigurationProblemException($"the files differ: {Digest} and {other.Digest}");
    }

    /// <summary>Explains why the epoch cannot start yet; null if it can.</summary>
    public string? Problem(EpochConfiguration current) => ProblemWith(current, new OwnerNames(Configuration.Limits.Owners));

    internal string? ProblemWith(EpochConfiguration current, OwnerNames names) => EpochRules.WhyNot(current, Configuration)
        ?? Missing(current, names)
        ?? Missing(Configuration, names, current)
        ?? OwnerRules.MissingConsent(current.Terms, Configuration.Terms, node => HasApproved(node, current))
        ?? EpochRules.NoRoom(EpochFile.Encode(this, indented: false).Length, current.Limits);

    /// <summary>
    /// Describes the missing approvals by keys of the next epoch; null if a quorum has approved. Does not need the current epoch.
    /// </summary>
    internal string? MissingOfItsOwn => Missing(Configuration, new OwnerNames(Configuration.Limits.Owners));

    /// <summary>Whether the transition is valid, ignoring approvals.</summary>
    public bool MayFollow(EpochConfiguration current) => EpochRules.WhyNot(current, Configuration) is null;

    /// <summary>Compares digests, because several drafts can share an epoch number.</summary>
    internal bool Describes(EpochConfiguration epoch) => Digest == new NextEpoch(epoch, []).Digest;

    /// <summary>Returns the given epoch's validators with a valid approval.</summary>
    public IReadOnlyList<ReplicaId> ApprovedBy(EpochConfiguration configuration) => ApprovedBy(configuration, Approvals, Statement);

    /// <summary>
    /// Counts the approvals by current validators; null if the change is malformed. The sender is untrusted, so this method bounds its
    /// work: it validates no new keys, and verifies at most two approvals per replica.
    /// </summary>
    internal static (Digest Draft, int Count)? CountApprovals(CommandBatch change, EpochConfiguration current)
    {
        try
        {
            var fields = JsonFields.Parse("the change", EpochChange.ConfigurationOf(change));
            var (terms, approvals) = (EpochFile.DecodeTerms(fields), EpochFile.DecodeApprovals(fields));
            if (approvals.GroupBy(approval => approval.Signer).Any(ofOne => ofOne.Count() > 2))
                return null;
            var draft = Digest.Of(EpochFile.Canonical(terms));
            return (draft, ApprovedBy(current, approvals, SignedBytes.Approval(terms.ChainId, terms.Epoch, draft)).Count);
        }
        catch (ConfigurationProblemException)
        {
            return null;
        }
    }

    /// <summary>Reads a verified change, without validating its keys again.</summary>
    internal static DraftSummary Summarize(CommandBatch change, EpochConfiguration current)
    {
        var terms = EpochFile.DecodeTerms(JsonFields.Parse("the change", EpochChange.ConfigurationOf(change)));
        return new DraftSummary(
            Digest.Of(EpochFile.Canonical(terms)),
            terms.StateMachineVersion > current.StateMachineVersion || terms.Limits.StateMachine != current.Limits.StateMachine);
    }

    /// <summary>Encodes the epoch change command within the current epoch's limits.</summary>
    public CommandBatch ToChange(ProtocolLimits limits)
    {
        return EpochChange.Create(
            Configuration.Epoch, EpochFile.Encode(this, indented: false), limits.MaxCommandBytes, Configuration.Salvage);
    }

    /// <summary>
    /// Keeps the approvals of only f+1 current validators: enough to let new replicas follow the chain, but not to start the epoch.
    /// </summary>
    internal NextEpoch ToInvitation(EpochConfiguration current)
    {
        // A replica with new keys has two approvals, and only one is valid in the current epoch.
        var valid = Approvals.Where(approval => current.Identities.Verify(approval.Signer, Statement, approval.Signature));
        return new NextEpoch(Configuration, [.. valid.DistinctBy(approval => approval.Signer).Take(current.Committee.OneHonest)]);
    }

    /// <summary>Keeps one valid approval for each key. Nobody signs the list, and every later receipt would carry its padding.</summary>
    internal NextEpoch WithValidApprovals(EpochConfiguration current) => new(
        Configuration,
        [
            .. Approvals.Select(approval => (Approval: approval, IsOfNext: IsValid(approval, Configuration)))
                .Where(one => one.IsOfNext || IsValid(one.Approval, current))
                .DistinctBy(one => (one.Approval.Signer, one.IsOfNext))
                .Select(one => one.Approval),
        ]);

    private byte[] Statement => SignedBytes.Approval(Configuration.ChainId, Configuration.Epoch, Digest);

    private static List<ReplicaId> ApprovedBy(EpochConfiguration configuration, IEnumerable<SignatureShare> approvals, byte[] statement) =>
    [
        .. approvals.Where(approval => configuration.Identities.Verify(approval.Signer, statement, approval.Signature))
            .Select(approval => approval.Signer)
            .Distinct(),
    ];

    private NextEpoch With(IEnumerable<SignatureShare> added, UnverifiedEnd? end)
    {
        var statement = Statement;
        var approvals = new Dictionary<(ReplicaId, bool WithNextKey), SignatureShare>();
        foreach (var approval in Approvals.Concat(added))
        {
            var withNextKey = Configuration.Identities.Verify(approval.Signer, statement, approval.Signature);
            approvals[(approval.Signer, withNextKey)] = approval;
        }

        return new NextEpoch(Configuration, [.. approvals.Values.OrderBy(approval => approval.Signer)]) { End = end };
    }

    /// <summary>Unlike a quorum, an owner's consent can come from its observer.</summary>
    internal bool HasApproved(ReplicaId node, EpochConfiguration epoch) =>
        Approvals.Any(approval => approval.Signer == node && IsValid(approval, epoch));

    private bool IsValid(SignatureShare approval, EpochConfiguration epoch) =>
        (epoch.Find(approval.Signer) is null ? epoch.ObserverIdentities : epoch.Identities) is { } keys
        && keys.Verify(approval.Signer, Statement, approval.Signature);

    private string? Missing(EpochConfiguration configuration, OwnerNames names, EpochConfiguration? before = null)
    {
        var approved = ApprovedBy(configuration);
        if (approved.Count >= configuration.Committee.Quorum)
            return null;
        var others = configuration.Committee.Validators.Except(approved)
            .Select(replica => before is not null && before.Find(replica) is null ? Noted(replica, "new")
                : Approvers.Contains(replica) ? Noted(replica, "with its other key")
                : names.Label(replica));
        return $"{approved.Count} of {configuration.Committee.Quorum} required approvals with keys of epoch {configuration.Epoch.Number}; "
            + $"missing: {string.Join(", ", others)}";

        string Noted(ReplicaId replica, string note) => $"{replica} ({(names.Of(replica) is { } name ? $"{name}, " : "")}{note})";
    }
}
