using Picodata.Peers;

namespace Picodata.EndToEnd;

/// <summary>A file system of its own, in memory, that a test fills up and frees again. Skips the test where none may be made.</summary>
internal sealed class SmallDisk : IDisposable
{
    private const int Margin = 1 << 20;

    private readonly string filler;
    private volatile bool isFull;
    private Task filling = Task.CompletedTask;

    private SmallDisk(string path) => (Path, filler) = (path, System.IO.Path.Combine(path, "filler"));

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

    /// <summary>From now on nobody gets any room, also not what others give back.</summary>
    public void Fill()
    {
        isFull = true;
        filling = Task.Run(TakeAll);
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

    private void TakeAll()
    {
        using FileStream file = TakeMost();
        byte[] page = new byte[4096];
        while (isFull)
        {
            try
            {
                file.Write(page);
            }
            catch (IOException)
            {
                Thread.Yield(); // full
            }
        }
    }

    /// <summary>A file with all the room but a little, at its end; others may take some of it meanwhile, and then it is tried again.</summary>
    private FileStream TakeMost()
    {
        while (true)
        {
            long most = Math.Max(0, new DriveInfo(Path).AvailableFreeSpace - Margin);
            try
            {
                return new FileStream(filler, new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, BufferSize = 0, PreallocationSize = most }) { Position = most };
            }
            catch (IOException) when (most > 0)
            {
                // there was less room by then
            }
        }
    }
}
