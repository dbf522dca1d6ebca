namespace Picodata.Sql;

// A view is written out wherever it is named. Views that each name the one before twice would double a statement with every step.
// So past a number of views, each further one is bound once and read as a common table.
public sealed partial class Binder
{
    private const int MostExpandedViews = 256;

    /// <summary>In an order in which none reads a later one.</summary>
    private readonly List<BoundCte> sharedViews = [];
    private int expandedViews;

    private BoundLeaf BindOrShareView(ViewDef view, Parsing.NamedSource source, Scope target)
    {
        if (openViews.Count == 0 || ++expandedViews <= MostExpandedViews)
        {
            return BindView(view, source, target);
        }

        if (sharedViews.Find(known => ReferenceEquals(known.View, view)) is not { } cte)
        {
            BoundSubquerySource bound = BindView(view, new Parsing.NamedSource(source.Name), new Scope(null));
            if (Conditions.IsVolatile(bound.Query))
            {
                var own = new BoundSubquerySource(MakeRange(source, view.Name, bound.Range.Columns), bound.Query) { View = view };
                target.Add(own.Range, source.Position);
                return own;
            }

            cte = new BoundCte { Name = view.Name, Columns = bound.Range.Columns, Query = bound.Query, View = view };
            sharedViews.Add(cte);
        }

        cte.References++;
        BoundRange range = MakeRange(source, view.Name, cte.Columns);
        target.Add(range, source.Position);
        return new BoundCteSource(range, cte);
    }
}
