namespace Picodata.Harness.Disk;

/// <summary>Damages files in place, as a failing disk or a careless operator does.</summary>
public static class FileRot
{
    /// <summary>Flips a bit, overwrites a sector, cuts the file off or deletes it. Returns what was done.</summary>
    public static string Strike(ModelledDisk disk, string path, Random chance)
    {
        byte[] bytes = disk.Fetch(path);
        int kind = bytes.Length == 0 ? 0 : chance.Next(5);
        int at = chance.Next(kind == 4 ? Math.Min(bytes.Length, 200) : bytes.Length);
        if (kind == 0)
        {
            disk.Delete(path);
            return $"deleted {path}";
        }

        if (kind >= 3)
        {
            Flip(disk, path, at, chance.Next(8));
            return $"flipped a bit of {path} at {at}";
        }

        using Core.IFile file = disk.OpenReadWrite(path);
        if (kind == 1)
        {
            file.Truncate(at);
        }
        else
        {
            at -= at % Inode.Sector;
            file.Write(at, new byte[Math.Min(Inode.Sector, bytes.Length - at)]);
        }

        file.Sync();
        return $"{(kind == 1 ? "cut" : "cleared a sector of")} {path} at {at}";
    }

    /// <param name="at">A negative offset counts from the end.</param>
    public static void Flip(ModelledDisk disk, string path, int at, int bit = 0)
    {
        byte[] bytes = disk.Fetch(path);
        at += at < 0 ? bytes.Length : 0;
        using Core.IFile file = disk.OpenReadWrite(path);
        file.Write(at, [(byte)(bytes[at] ^ (1 << bit))]);
        file.Sync();
    }
}
