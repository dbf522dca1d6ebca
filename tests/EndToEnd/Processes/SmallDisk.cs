using Picodata.Peers;

namespace Picodata.EndToEnd;

/// <summary>A file system of its own, in memory, that a test fills up and frees again. Skips the test where none may be made.</summary>
internal sealed class SmallDisk : IDisposable
{
    private const int Margin = 1 << 20;

    private readonly string filler, ballast;
    private volatile bool isFull;
    private Task filling = Task.CompletedTask;

    private SmallDisk(string path) =>
        (Path, filler, ballast) = (path, System.IO.Path.Combine(path, "filler"), System.IO.Path.Combine(path, "ballast"));

    public string Path { get; }

    public static async Task<SmallDisk> MountAsync(string path, int megabytes)
    {
        Directory.CreateDirectory(path);
        (int code, _, string refused) = await Peer.RunAsync(Peer.Require("mount"), ["-t", "tmpfs", "-o", $"size={megabytes}m", "picodata-test", path]);
        if (code != 0)
        {
            PeerProgram.Miss($"no file system can be mounted here: {refused.Trim()}");
        }

        return new SmallDisk(path);
    }

    /// <summary>Takes all room but so much, so that <see cref="Fill"/> is quick. Taking a gibibyte lasts longer than a backup.</summary>
    public void Leave(int megabytes)
    {
        File.Delete(ballast);
        TakeMost(ballast, megabytes << 20).Dispose();
    }

    /// <summary>When this returns nobody gets any room, also not what others give back.</summary>
    public void Fill()
    {
        if (isFull)
        {
            return;
        }

        isFull = true;
        FileStream file = TakeMost(filler, Margin);
        TakeRest(file);
        filling = Task.Run(() => KeepFull(file));
    }

    /// <summary>There is room again.</summary>
    public async Task FreeAsync()
    {
        isFull = false;
        await filling;
        File.Delete(filler);
    }

    public void Dispose()
    {
        isFull = false;
        filling.Wait();
        using var unmount = System.Diagnostics.Process.Start("umount", ["-l", Path]);
        unmount.WaitForExit();
    }

    private static void TakeRest(FileStream file)
    {
        byte[] page = new byte[4096];
        try
        {
            while (true)
            {
                file.Write(page);
            }
        }
        catch (IOException)
        {
            // The disk is full.
        }
    }

    private void KeepFull(FileStream file)
    {
        using (file)
        {
            while (isFull)
            {
                TakeRest(file);
                Thread.Yield();
            }
        }
    }

    /// <summary>A file with all the room but a little, at its end; others may take some of it meanwhile, and then it is tried again.</summary>
    private FileStream TakeMost(string name, int left)
    {
        while (true)
        {
            long most = Math.Max(0, new DriveInfo(Path).AvailableFreeSpace - left);
            try
            {
                return new FileStream(name, new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, BufferSize = 0, PreallocationSize = most }) { Position = most };
            }
            catch (IOException) when (most > 0)
            {
                // there was less room by then
            }
        }
    }
}
