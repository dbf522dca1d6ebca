namespace Picodata.Server;

/// <summary>Shows on a terminal how far recovery, or other work on files, is, in one line that is written over; silent elsewhere.</summary>
internal sealed class RecoveryProgress(TextWriter output, bool isEnabled) : IDisposable
{
    private readonly Lock gate = new();
    private bool hasWritten;
    private string shown = "";

    /// <param name="done">Bytes read.</param>
    /// <param name="total">Bytes of all files that are read.</param>
    public void Report(long done, long total) => Report("recovering", done, total);

    /// <param name="work">What is being done.</param>
    /// <param name="done">Bytes; or percent, when there are 100.</param>
    public void Report(string work, long done, long total)
    {
        if (!isEnabled || total == 0)
        {
            return;
        }

        lock (gate)
        {
            string line = $"\r{work}: {done * 100 / total,3} %{(total > 100 ? $" ({done >> 20} of {total >> 20} MiB)" : "")}   ";
            if (line == shown)
            {
                return;
            }

            hasWritten = true;
            output.Write(shown = line);
            output.Flush();
        }
    }

    public void Dispose()
    {
        if (hasWritten)
        {
            output.WriteLine();
            hasWritten = false;
        }
    }
}
