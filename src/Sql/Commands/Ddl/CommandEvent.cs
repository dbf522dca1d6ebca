using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>
/// The audit event of a command that has changed the catalog and has recorded no event of its own. Every change of the catalog passes
/// through <see cref="DdlRunner"/>, so a new line of the table of commands cannot be left out of the audit log.
/// </summary>
internal static class CommandEvent
{
    /// <param name="tag">The command's tag. <c>ALTER SEQUENCE</c> gives the title <c>alter_sequence</c>.</param>
    public static void Add(DdlContext context, Statement statement, string tag)
    {
        if (context.AuditedChanges.Count > 0 || WritesWithoutChange(statement))
        {
            return;
        }

        AccessObject? subject = context.Gate.Subject is { Class: not AccessClass.Universe } asked ? asked : null;
        context.Audit(
            tag.ToLowerInvariant().Replace(' ', '_'),
            subject?.Class is AccessClass.User or AccessClass.Role ? AuditSeverity.High : AuditSeverity.Medium,
            subject is null ? $"ran {tag}" : $"ran {tag} on `{subject.Name}`",
            subject is null ? [] : [("name", subject.Name)]);
    }

    /// <summary>These write rows of the catalog even when they change no definition. They record their real changes themselves.</summary>
    private static bool WritesWithoutChange(Statement statement) => statement
        is CreateTableStatement or GrantStatement or TruncateStatement or ReindexStatement or DiscardStatement or RestoreStatement;
}
