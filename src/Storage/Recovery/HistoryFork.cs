using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage.Recovery;

/// <summary>Two files of a directory that are not of one history.</summary>
/// <param name="Expected">Of the older file.</param>
/// <param name="Found">In the older file.</param>
internal sealed record HistoryFork(HeadedFile Older, HeadedFile Newer, string Expected, string Found)
{
    /// <param name="parts">The histories: the hint says how to have those that are whole.</param>
    public CorruptionException ToException(IReadOnlyList<HistoryPart> parts)
    {
        string directory = Path.GetDirectoryName(Older.Path) ?? "";
        string ways = string.Concat(parts.Where(part => part.IsWhole).Select(part => $"\n  or keep {part.Reach}: {part.MoveOthers(directory)}"));
        return new CorruptionException(
            DamageKinds.TwoHistories, Older.Path, -1, Expected, Found,
            $"the directory was copied over a directory in which an instance had run since the previous copy: copy it again with `rsync -a --delete`{ways}");
    }
}

/// <summary>Files of one history in a directory that holds others, too.</summary>
/// <param name="Files">By their numbers.</param>
/// <param name="Others">Names of snapshots, logs and marks that have no place in it.</param>
/// <param name="IsWhole">A start finds all that it needs, as far as names and headers tell.</param>
/// <param name="Reach">How far it goes, for people.</param>
internal sealed record HistoryPart(IReadOnlyList<HeadedFile> Files, IReadOnlyList<string> Others, bool IsWhole, string Reach)
{
    /// <summary>A command for a shell.</summary>
    public string MoveOthers(string directory)
    {
        const string Folder = "other-history";
        bool isPlain = directory.All(letter => char.IsAsciiLetterOrDigit(letter) || "/._-+".Contains(letter, StringComparison.Ordinal));
        string quoted = isPlain ? directory : $"'{directory.Replace("'", "'\\''", StringComparison.Ordinal)}'";
        return $"(cd {quoted} && mkdir -p {Folder} && mv {string.Join(' ', Others)} {Folder}/)";
    }
}
