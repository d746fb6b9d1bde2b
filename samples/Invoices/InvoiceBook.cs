using HotStuff.Typed;
using PrivateValues;

namespace Invoices;

// Commands and rows are public, so they have the amount, but only a commitment to the document.
public sealed record SendInvoice(Guid Id, string Payer, long Cents, string Reference, string Commitment, DateTimeOffset EraseAt)
    : ICommand<InvoiceStatus>;
public sealed record PayInvoice(string Sender, Guid Id) : ICommand<Invoice>;
public sealed record DeclineInvoice(string Sender, Guid Id) : ICommand<Invoice>;
public sealed record GetInvoice(string Sender, Guid Id) : IQuery<InvoiceStatus>;
public sealed record ListUnpaid(string? Cursor = null) : IQuery<TablePage<Invoice>>;

public sealed record Invoice(ValueKey Key, string Payer, long Cents, string Reference, bool IsPaid = false, bool IsDeclined = false);
public sealed record InvoiceStatus(Invoice Invoice, ValueRow Document);

public enum InvoiceProblem { NotDelivered, AlreadyPaid }

/// <summary>Members send each other invoices, whose documents only the sender and the payer hold.</summary>
public sealed class InvoiceBook : ValueRules
{
    private static readonly TableIndex<string, Invoice> Unpaid =
        new("unpaid", invoice => invoice.IsPaid || invoice.IsDeclined ? null : invoice.Payer);
    private readonly Table<ValueKey, Invoice> _invoices = new("invoices", Unpaid);

    public override string StateMachineName => "invoices";

    public override int LatestVersion => 2;

    public InvoiceStatus Apply(SendInvoice send)
    {
        Refuse(send.Cents < 1 || send.Reference.Length > 100, ValueProblem.Invalid);
        if (Settled(Member, send.Id) is { } settled)
            return Repeat(send, settled);
        var document = Register(send.Id, send.Commitment, [send.Payer], send.EraseAt);
        var invoice = new Invoice(document.Key, document.Readers[0], send.Cents, send.Reference);
        if (!_invoices.TryGetValue(invoice.Key, out var earlier))
            return new InvoiceStatus(_invoices[invoice.Key] = invoice, document);
        Refuse(earlier with { IsPaid = false } != invoice, ValueProblem.IdInUse);
        return new InvoiceStatus(earlier, document);
    }

    public Invoice Apply(PayInvoice pay)
    {
        if (Settled(pay.Sender, pay.Id) is { IsPaid: true } paid && paid.Payer == Member)
            return paid;
        var (invoice, document) = Query(new GetInvoice(pay.Sender, pay.Id));
        Refuse(invoice.Payer != Member, ValueProblem.NotEntitled);
        // A commitment does not prove that the payer has received the document.
        Refuse(document.Undelivered.Contains(Member), InvoiceProblem.NotDelivered);
        return _invoices[invoice.Key] = invoice with { IsPaid = true };
    }

    public Invoice Apply(DeclineInvoice decline)
    {
        if (Settled(decline.Sender, decline.Id) is { } settled && settled.Payer == Member)
        {
            // A sender that has left cannot erase its document, so the payer may give it up. The invoice stays paid.
            Refuse(!settled.IsDeclined && FindChainOwner(decline.Sender) is not null, InvoiceProblem.AlreadyPaid);
            if (IsReaderOf(settled.Key))
                Decline(RowOf(settled.Key));
            return settled;
        }

        var (invoice, document) = Query(new GetInvoice(decline.Sender, decline.Id));
        Decline(document);
        return _invoices[invoice.Key] = invoice with { IsDeclined = true };
    }

    public InvoiceStatus Query(GetInvoice get)
    {
        var document = RowOf(new ValueKey(IdOf(get.Sender), get.Id));
        return new InvoiceStatus(_invoices[document.Key], document);
    }

    public TablePage<Invoice> Query(ListUnpaid list) => _invoices.By(Unpaid).EqualTo(Member).ToPage(100, list.Cursor);

    private string IdOf(string member) => FindChainOwner(member)?.Id ?? member;

    // From version 2, paying and declining are final.
    private Invoice? Settled(string sender, Guid id) =>
        Version >= 2 && _invoices.TryGetValue(new ValueKey(IdOf(sender), id), out var invoice) && (invoice.IsPaid || invoice.IsDeclined)
            ? invoice
            : null;

    // Register would miss a reader that has declined.
    private InvoiceStatus Repeat(SendInvoice send, Invoice invoice)
    {
        var document = RowOf(invoice.Key);
        var first = new SendInvoice(send.Id, invoice.Payer, invoice.Cents, invoice.Reference, document.Commitment, document.EraseAt);
        Refuse(document.IsErased, ValueProblem.Erased);
        Refuse(send with { Payer = IdOf(send.Payer) } != first, ValueProblem.IdInUse);
        return new InvoiceStatus(invoice, document);
    }
}
