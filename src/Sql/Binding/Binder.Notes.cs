using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// Binding for those who print a text.
public sealed partial class Binder
{
    /// <summary>Gets, when it is there, what each node of the statement's own text is bound to: not what is within views.</summary>
    internal BindingNotes? Notes
    {
        get => field is null || openViews.Count > 0 ? null : field;
        set;
    }

    /// <summary>The name of the column that an item of a select list gives.</summary>
    internal static string NameOf(SelectItem item) => item.Alias ?? NameOf(item.Expr);

    /// <summary>A named window is bound where it is used. One that nothing uses is printed too.</summary>
    private void NoteWindows(SelectBody body, ExpressionFrame frame)
    {
        for (int i = 0; Notes is not null && i < body.Windows.Count; i++)
        {
            BindWindow(body.Windows[i].Spec, frame);
        }
    }
}
