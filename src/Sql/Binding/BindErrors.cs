using Picodata.Core;

namespace Picodata.Sql;

/// <summary>Creates the errors of binding, which carry a position in the statement's text.</summary>
internal static class BindErrors
{
    public static DbException Error(string state, string message, int position, string? hint = null) =>
        new(state, message, hint: hint, position: position);

    /// <summary>Runs a look-up, and adds the position to an error that has none.</summary>
    public static T AtPosition<T>(Func<T> look, int position)
    {
        try
        {
            return look();
        }
        catch (DbException error) when (error.Position == 0 && position > 0)
        {
            throw new DbException(error.SqlState, error.Message, error.Detail, error.Hint, position, error);
        }
    }
}
