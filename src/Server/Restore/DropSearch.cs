using Picodata.Backup;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Commands;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>
/// Finds the last transaction in an archive that dropped an object. It reads the log after the newest backup first, and goes back
/// one backup at a time.
/// </summary>
/// <param name="path">A backup, or a directory of backups.</param>
internal sealed class DropSearch(IFileSystem files, string path, IReadOnlyList<string> archives, BackupKeys keys, ClusterWish whose)
{
    private readonly List<string> damage = [];

    /// <summary>What could not be read on the way. A later DROP may be hidden there.</summary>
    public IReadOnlyList<string> Damage => damage;

    /// <summary>Throws <see cref="ConfigException"/> when there is none, or the objects were dropped by different transactions.</summary>
    public ArchivedChange Find(IReadOnlyList<TypedObject> typed, Action<string, long, long> progress, CancellationToken cancel)
    {
        long until = long.MaxValue;
        foreach (ArchivedChanges changes in NewestFirst())
        {
            progress($"looking for the DROP after backup {changes.Backup.Name}", 0, 100);
            if (FindIn(changes, typed, until, cancel) is ({ } drop, var gone))
            {
                TypedObject[] dropped = [.. typed.Where(one => one.Find(gone) is not null)];
                if (dropped.Length == 0)
                {
                    IEnumerable<string> names = gone.Where(one => typed.Any(wish => wish.Kind == one.Kind)).Select(one => one.Name);
                    throw new ConfigException(
                        $"nothing was restored: the last DROP of {string.Join(" or ", typed)}, at LSN {drop.FirstLsn}, followed a RENAME "
                        + $"in its transaction. Name the {typed[0].Kind} as it was called before ({string.Join(", ", names)}), "
                        + $"with --as and --before-transaction {drop.FirstLsn}");
                }

                return typed.Except(dropped).FirstOrDefault() is not { } other ? drop : throw new ConfigException(
                    $"nothing was restored: the transaction with LSN {drop.FirstLsn} dropped {dropped[0]}, but not {other}. "
                    + "Undo one DROP in each run, the last one first");
            }

            until = changes.Backup.Lsn;
        }

        throw new ConfigException($"nothing was restored: the archive has no DROP of {string.Join(" or ", typed)} after the oldest backup. "
            + $"`picodata backup log` lists what it has{string.Concat(damage.Distinct().Select(finding => $"\n  {finding}"))}");
    }

    /// <summary>Also returns all objects that the transaction has dropped, by the names that they had before it.</summary>
    private (ArchivedChange? Drop, CatalogObject[] Gone) FindIn(
        ArchivedChanges changes, IReadOnlyList<TypedObject> typed, long until, CancellationToken cancel)
    {
        using ReplayedRows catalog = changes.LoadCatalog(cancel);
        var history = new CatalogHistory(catalog) { DropsOnly = true };
        CatalogObject[] gone = [];
        changes.OtherDefinitions = transaction =>
        {
            gone = [.. history.Follow(transaction).Where(change => change.After is null).Select(change => change.Before!)];
            return [];
        };
        (ArchivedChange?, CatalogObject[]) last = (null, []);
        foreach (ArchivedChange change in changes.Read().TakeWhile(change => change.FirstLsn <= until))
        {
            cancel.ThrowIfCancellationRequested();
            bool dropsTable = Array.Exists(gone, one => one.Kind == CatalogKind.Table);
            bool isFound = gone.Length > 0 && typed.Any(one =>
                one.Find(gone.Concat(gone.Select(history.AsLastNamed))) is not null || (dropsTable && one.IsDroppedBy(change)));
            last = isFound ? (change, gone) : last;
        }

        damage.AddRange(changes.Damage);
        return last;
    }

    private IEnumerable<ArchivedChanges> NewestFirst()
    {
        if (BackupSource.KindOf(files, path) != BackupSourceKind.Shelf)
        {
            BackupSource.Require(files, path);
            return [new ArchivedChanges(files, BackupManifest.Read(files, path, keys), archives, keys) { Directory = path }];
        }

        var clusters = ShelfClusters.Read(files, path, archives);
        return ArchivedChanges.AfterEach(files, path, archives, clusters, clusters.Choose(whose), keys);
    }
}
