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

public enum InvoiceProblem { NotDelivered }

/// <summary>Members send each other invoices, whose documents only the sender and the payer hold.</summary>
public sealed class InvoiceBook : ValueRules
{
    private static readonly TableIndex<string, Invoice> Unpaid =
        new("unpaid", invoice => invoice.IsPaid || invoice.IsDeclined ? null : invoice.Payer);
    private readonly Table<ValueKey, Invoice> _invoices = new("invoices", Unpaid);

    public override string StateMachineName => "invoices";

    public InvoiceStatus Apply(SendInvoice send)
    {
        Refuse(send.Cents < 1 || send.Reference.Length > 100, ValueProblem.Invalid);
        var document = Register(send.Id, send.Commitment, [send.Payer], send.EraseAt);
        var invoice = new Invoice(document.Key, document.Readers[0], send.Cents, send.Reference);
        if (!_invoices.TryGetValue(invoice.Key, out var earlier))
            return new InvoiceStatus(_invoices[invoice.Key] = invoice, document);
        Refuse(earlier with { IsPaid = false } != invoice, ValueProblem.IdInUse);
        return new InvoiceStatus(earlier, document);
    }

    public Invoice Apply(PayInvoice pay)
    {
        var (invoice, document) = Query(new GetInvoice(pay.Sender, pay.Id));
        Refuse(invoice.Payer != Member, ValueProblem.NotEntitled);
        // A commitment does not prove that the payer has received the document.
        Refuse(document.Undelivered.Contains(Member), InvoiceProblem.NotDelivered);
        return _invoices[invoice.Key] = invoice with { IsPaid = true };
    }

    public Invoice Apply(DeclineInvoice decline)
    {
        var (invoice, document) = Query(new GetInvoice(decline.Sender, decline.Id));
        Decline(document);
        return _invoices[invoice.Key] = invoice with { IsDeclined = true };
    }

    public InvoiceStatus Query(GetInvoice get)
    {
        var document = RowOf(new ValueKey(FindChainOwner(get.Sender)?.Id ?? get.Sender, get.Id));
        return new InvoiceStatus(_invoices[document.Key], document);
    }

    public TablePage<Invoice> Query(ListUnpaid list) => _invoices.By(Unpaid).EqualTo(Member).ToPage(100, list.Cursor);
}
