using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>What a <see cref="SharedView"/> must support, apart from plain reads.</summary>
[Flags]
public enum ViewUses
{
    None = 0,
    Serializable = 1,

    /// <summary>See <see cref="Transaction.IsDeferrable"/>.</summary>
    Deferrable = 2,

    Image = 4,
}

/// <summary>
/// One state of a database, which transactions adopt later by <see cref="Transaction.RenewView"/>. They keep it after this is disposed of.
/// Any thread may adopt it, but not during <see cref="Dispose"/>.
/// </summary>
public sealed class SharedView : IDisposable
{
    private readonly Engine engine;

    /// <summary>Call this under the gate, unless there are no uses.</summary>
    internal SharedView(Engine engine, ViewUses uses)
    {
        this.engine = engine;
        Start = uses.HasFlag(ViewUses.Serializable) ? engine.Certifier.Begin() : null;
        if (uses.HasFlag(ViewUses.Deferrable))
        {
            engine.Certifier.BeginSafe();
        }

        View = engine.RentView();
    }

    internal SharedView(Engine engine, ReadView same) => (this.engine, View) = (engine, engine.RentView(same));

    /// <summary>The LSN of the log at the view. It is known only with <see cref="ViewUses.Image"/>.</summary>
    public long? Lsn => Log?.Lsn;

    /// <inheritdoc cref="DatabaseImage.HomePosition"/>
    public GlobalPosition? HomePosition => GlobalCopy.Read(View);

    internal ReadView View { get; }

    /// <summary>Makes the certifier remember the commits that the view lacks.</summary>
    internal ReadWriteSet? Start { get; }

    internal (VClock Clock, int Component, long Lsn)? Log { get; init; }

    /// <summary>Needs <see cref="ViewUses.Image"/>.</summary>
    public DatabaseImage OpenImage()
    {
        (VClock clock, int component, long lsn) = Log ?? throw new InvalidOperationException("the view was not opened for images");
        return new DatabaseImage(engine.RentView(View), clock, component, lsn) { MostBytes = engine.UsedMemory };
    }

    /// <summary>Call this once.</summary>
    public void Dispose()
    {
        if (Start is not null)
        {
            lock (engine.Gate)
            {
                engine.Certifier.Forget(Start);
            }
        }

        engine.ReturnView(View);
    }
}
