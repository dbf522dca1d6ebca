using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// Binding for those who print a text.
public sealed partial class Binder
{
    /// <summary>Gets, when it is there, what each node is bound to.</summary>
    internal BindingNotes? Notes { get; set; }

    /// <summary>A named window is bound where it is used. One that nothing uses is printed too.</summary>
    private void NoteWindows(SelectBody body, ExpressionFrame frame)
    {
        for (int i = 0; Notes is not null && i < body.Windows.Count; i++)
        {
            BindWindow(body.Windows[i].Spec, frame);
        }
    }
}
