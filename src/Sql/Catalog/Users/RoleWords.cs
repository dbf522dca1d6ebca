namespace Picodata.Sql;

/// <summary>Translates the words that may stand in place of a role's name.</summary>
internal static class RoleWords
{
    /// <summary>The name that is meant: the written one, unless that is CURRENT_USER, CURRENT_ROLE or SESSION_USER.</summary>
    public static string NameOf(string written, string currentUser, string sessionUser) => written switch
    {
        "current_user" or "current_role" => currentUser,
        "session_user" => sessionUser,
        _ => written,
    };
}
