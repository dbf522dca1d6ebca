using Picodata.Core;

namespace Picodata.Sql;

/// <summary>The state of a transaction that its client controls: whether it is a block, whether that has failed, and its modes.</summary>
/// <param name="onlyReads">True when the session cannot write, whatever its settings say.</param>
internal sealed class TransactionBlock(SessionSettings settings, bool onlyReads)
{
    private readonly SettingWatch ofDefaults =
        settings.Watch("default_transaction_isolation", "default_transaction_read_only", "default_transaction_deferrable");

    private DbException? loss;
    private TransactionCharacteristics? modes;
    private TransactionCharacteristics defaults;

    /// <summary>True after BEGIN.</summary>
    public bool IsOpen { get; set; }

    /// <summary>True when the running statement is the only one of its message and of the implicit transaction.</summary>
    public bool IsAlone { get; set; }

    /// <summary>True when only the end of the block is accepted.</summary>
    public bool IsFailed { get; set; }

    /// <summary>The session's defaults, until the transaction begins or is given other modes.</summary>
    public TransactionCharacteristics Modes
    {
        get => modes ?? DefaultModes();
        set => modes = value;
    }

    /// <summary>True when the transaction has begun or was given modes. It must then be ended.</summary>
    public bool HasBegun => modes is not null;

    /// <summary>Keeps the error of a block that has failed between two statements, for the client's next one.</summary>
    public void KeepLoss(DbException reason) => (loss, LostBy) = (reason, reason);

    /// <summary>The error of <see cref="KeepLoss"/>, until the block ends.</summary>
    public DbException? LostBy { get; private set; }

    /// <summary>Returns the error of <see cref="KeepLoss"/> once, and null afterwards.</summary>
    public DbException? TakeLoss() => Interlocked.Exchange(ref loss, null);

    /// <summary>Starts over for the next transaction.</summary>
    public void Clear() => (modes, loss, LostBy, IsOpen, IsFailed) = (null, null, null, false, false);

    private TransactionCharacteristics DefaultModes()
    {
        if (!ofDefaults.IsCurrent)
        {
            string isolation = settings.Get("default_transaction_isolation");
            bool isReadOnly = onlyReads || settings.GetBool("default_transaction_read_only");
            defaults = new(isolation, isReadOnly, settings.GetBool("default_transaction_deferrable"));
            ofDefaults.IsCurrent = true;
        }

        return defaults;
    }
}
