namespace Picodata.Storage;

/// <summary>Changes one row in all trees of a space, and in its statistics. The caller has exclusive use of the trees.</summary>
internal static unsafe class SpaceRows
{
    /// <summary>
    /// Puts a row into all trees of a space, and returns the row with the same primary key that it replaced, or 0. Checks and locks
    /// ensure that its unique keys are free. If one is taken nevertheless, this changes nothing and throws.
    /// </summary>
    public static nint Put(Space space, nint row)
    {
        RowTree primary = space.Writable();
        nint old = primary.Replace(row);
        if (old == 0)
        {
            primary.Insert(row);
        }
        else
        {
            space.State.RowBytes -= RowArena.BlockSize(RowArena.Length(old));
        }

        space.State.Add(row);
        space.State.Writes++;
        SpaceIndex[] indexes = space.Indexes;
        for (int i = 1; i < indexes.Length; i++)
        {
            if (indexes[i].Tree is { } tree && !TryPutInSecondary(tree, old, row))
            {
                TakeOut(space, i, old, row);
                throw new InvalidOperationException($"a unique key of \"{space.Def.Name}\" that was checked and locked is taken");
            }
        }

        return old;
    }

    /// <summary>Takes the row with this primary key (a row or a tombstone) out of all trees; returns it, or 0.</summary>
    public static nint Remove(Space space, byte* keyRow)
    {
        nint old = space.Writable().Remove(keyRow);
        if (old == 0)
        {
            return 0;
        }

        space.State.Writes++;
        space.State.RowBytes -= RowArena.BlockSize(RowArena.Length(old));
        SpaceIndex[] indexes = space.Indexes;
        for (int i = 1; i < indexes.Length; i++)
        {
            indexes[i].Tree?.Remove(RowArena.Data(old));
        }

        return old;
    }

    /// <summary>False when the key is taken; the tree is as it was then.</summary>
    private static bool TryPutInSecondary(RowTree tree, nint old, nint row)
    {
        if (old != 0)
        {
            if (tree.Key.CompareRows(RowArena.Data(old), RowArena.Data(row), tree.Key.Count) == 0)
            {
                tree.Replace(row);
                return true;
            }

            tree.Remove(RowArena.Data(old));
        }

        if (tree.Insert(row) == 0)
        {
            return true;
        }

        if (old != 0)
        {
            tree.Insert(old);
        }

        return false;
    }

    /// <summary>Undoes a put that came to its <paramref name="until"/>th index and no further.</summary>
    private static void TakeOut(Space space, int until, nint old, nint row)
    {
        for (int i = 0; i < until; i++)
        {
            if (space.Indexes[i].Tree is not { } tree)
            {
                continue;
            }

            if (old != 0 && (i == 0 || tree.Key.CompareRows(RowArena.Data(old), RowArena.Data(row), tree.Key.Count) == 0))
            {
                tree.Replace(old);
                continue;
            }

            tree.Remove(RowArena.Data(row));
            if (old != 0)
            {
                tree.Insert(old);
            }
        }

        space.State.RowBytes -= RowArena.BlockSize(RowArena.Length(row));
        space.State.RowBytes += old != 0 ? RowArena.BlockSize(RowArena.Length(old)) : 0;
    }
}
