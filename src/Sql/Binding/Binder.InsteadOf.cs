using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;

namespace Picodata.Sql;

// A write ends at a view that has an INSTEAD OF trigger for it, also when it comes through other views.
public sealed partial class Binder
{
    /// <summary>For those who only ask what can be written: the events whose triggers count, or <see cref="TriggerKind.Instead"/> for those that the view below may yet get. Null for a statement.</summary>
    private TriggerKind? AskedEvents { get; init; }

    /// <summary>Null when no trigger takes the write.</summary>
    /// <param name="verb">As for <see cref="WriteTarget"/>.</param>
    private WrittenRelation? WriteInstead(ViewDef view, NamedSource named, string verb)
    {
        TriggerKind kind = AskedEvents ?? verb switch { "insert into" => TriggerKind.Insert, "update" => TriggerKind.Update, _ => TriggerKind.Delete };
        if (kind == TriggerKind.Instead ? openViews.Count == 0 : !ViewTriggers.HasInstead(catalog, view, kind))
        {
            return null;
        }

        TableDef table = ViewTriggers.TableOf(catalog, view);
        Called.AddRange(table.Triggers.Select(trigger => trigger.Function));
        BoundSubquerySource? rows = kind == TriggerKind.Insert ? null : BindView(view, named, new Scope(null));
        BoundRange range = rows?.Range ?? MakeRange(named, view.Name, RangeColumns(view));
        return new WrittenRelation(new BoundTableSource(range, table) { ViewRows = rows }, range) { Views = [view] };
    }
}
