using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>
/// Says whose text is being bound: along which search path its names are resolved, and with whose rights it reads.
/// The text of a view, policy, domain or other stored expression is bound in a derived context, which is passed as an argument.
/// </summary>
internal sealed class BindingContext(StatementBinding statement, CatalogSnapshot catalog)
{
    /// <summary>The tables whose policies enclose the text.</summary>
    private TableDef[] policies = [];

    private bool isInDomain;

    public StatementBinding Statement { get; } = statement;

    /// <summary>The catalog, with the search path of the text.</summary>
    public CatalogSnapshot Catalog { get; private set; } = catalog;

    /// <summary>The views that enclose the text, outermost first.</summary>
    public IReadOnlyList<ViewDef> Views { get; private set; } = [];

    /// <summary>The oid of the table that CREATE TABLE AS is filling. That table hides no other from the query.</summary>
    public uint NewTable { get; init; }

    public bool IsInView => Views.Count > 0;

    /// <summary>The view owner with whose rights the text reads, or null for the rights of the user who runs the statement.</summary>
    public uint? ViewOwner => Views is [.., { Options.IsInvoker: false } view] ? view.Owner : null;

    /// <summary>True under PostgreSQL's rules. They never apply to a table's stored expressions, whose values may be in the rows.</summary>
    public bool HasPostgresRules => Evaluation.Types.Rules.ArePostgres && !Options.IsFragment && (IsInView || !Catalog.Path.IsOfTexts);

    /// <summary>False in a fragment: its sender has resolved users' operators and casts, and has written built-in ones.</summary>
    public bool SeesNotations => Catalog.StoredRoutines.HasNotations && !Options.IsFragment;

    public FunctionTable Functions => Statement.Functions;

    public EvaluationContext Evaluation => Statement.Evaluation;

    public BindOptions Options => Statement.Options;

    public StatementParameters Parameters => Statement.Parameters;

    public StatementUses Uses => Statement.Uses;

    public BindingNotes? Notes => Options.Notes is null || IsInView ? null : Options.Notes;

    public List<(NamedSource Source, Relation Relation)>? Sources => IsInView ? null : Options.Sources;

    public List<(StarExpr Star, string Columns)>? Stars => IsInView ? null : Options.Stars;

    public TypeUses? TypeUses => Options.TypeUses is null || IsInView || isInDomain ? null : Options.TypeUses;

    /// <summary>Returns the context of a text from the catalog, which has the same meaning under every session's search path.</summary>
    public BindingContext InStoredText()
    {
        BindingContext inner = Copy();
        inner.Catalog = Catalog.OfTexts;
        return inner;
    }

    public BindingContext InView(ViewDef view) => InViews([view]);

    /// <summary>Returns the context below these views, which are given outermost first.</summary>
    public BindingContext InViews(IReadOnlyList<ViewDef> views)
    {
        if (views.Count == 0)
        {
            return this;
        }

        BindingContext inner = Copy();
        inner.Views = [.. Views, .. views];
        return inner;
    }

    public BindingContext InPolicyOf(TableDef table)
    {
        BindingContext inner = Copy();
        inner.policies = [.. policies, table];
        return inner;
    }

    public bool IsInPolicyOf(TableDef table) => Array.IndexOf(policies, table) >= 0;

    /// <summary>Returns the context of a domain's constraints, which are stored texts.</summary>
    public BindingContext InDomain()
    {
        BindingContext inner = InStoredText();
        inner.isInDomain = true;
        return inner;
    }

    /// <summary>Returns the context of a function body that may be inlined. It has its own parameters and uses.</summary>
    public BindingContext ForInlinedBody(VariableBindings variables)
    {
        CatalogSnapshot names = Options.CatalogOfBodies ?? Catalog;
        var options = new BindOptions { Variables = variables, MayInline = Options.MayInline, InlinedDepth = Options.InlinedDepth + 1 };
        var body = new StatementBinding(Functions, Evaluation, new StatementParameters(null, names), options) { Size = Statement.Size };
        return new BindingContext(body, names);
    }

    /// <summary>
    /// Resolves the rest of a fragment in the database of a table that it names. A fragment has no session, so it qualifies tables
    /// that are not in the first database. This is the only change that a context in use can undergo.
    /// </summary>
    public void FollowDatabaseOf(ObjectName table) => Catalog = Catalog.OfTextsIn(
        table.Parts.Count > 2 ? Catalog.Namespaces.FindDatabase(table.Parts[0])?.Oid ?? 0 : DatabaseDef.FirstOid);

    /// <summary>Records that the text reads or writes a relation, for the check of rights.</summary>
    public RelationAccess NoteAccess(Relation relation, bool reads, bool writes)
    {
        var access = new RelationAccess(relation, reads, writes) { ViewOwner = ViewOwner };
        Uses.Accesses.Add(access);
        return access;
    }

    /// <summary>Records that the text locks rows of a relation, for the check of rights.</summary>
    public void NoteLock(Relation relation) =>
        Uses.Accesses.Add(new RelationAccess(relation, false, false) { Locks = true, ViewOwner = ViewOwner });

    /// <summary>Refuses a form that has no defined result. A stored view may be older than the rule, so it stays readable.</summary>
    public void RefuseOutsideOfViews(bool isWrong, string state, string message, int position)
    {
        if (isWrong && !IsInView)
        {
            throw Error(state, message, position);
        }
    }

    private BindingContext Copy() =>
        new(Statement, Catalog) { Views = Views, NewTable = NewTable, policies = policies, isInDomain = isInDomain };
}
