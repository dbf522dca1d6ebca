namespace Picodata.Storage;

/// <summary>The options of an open database, some of which may change. Thread-safe.</summary>
internal sealed class LiveOptions(StorageOptions initial)
{
    private readonly Lock changing = new();
    private volatile StorageOptions? changed;

    public StorageOptions Initial => initial;

    public StorageOptions Current => changed ?? initial;

    /// <param name="apply">Gets the new options just before they become the current ones.</param>
    public void Change(Func<StorageOptions, StorageOptions> change, Action<StorageOptions> apply)
    {
        lock (changing)
        {
            StorageOptions now = Current, next = change(now);
            if (next.Directory != now.Directory || (next.WalMode == WalMode.None) != (now.WalMode == WalMode.None)
                || next.MaxTupleSize != now.MaxTupleSize)
            {
                throw new ArgumentException(
                    "the directory, whether the log is enabled, and the maximum tuple size cannot change while the instance runs",
                    nameof(change));
            }

            apply(next);
            changed = next;
        }
    }
}
