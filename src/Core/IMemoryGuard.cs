namespace Picodata.Core;

/// <summary>Watches the memory that no share counts: garbage and intermediate values. The thread about to allocate calls it.</summary>
public interface IMemoryGuard
{
    /// <summary>Announces an allocation that happens in any case, so that garbage can be collected first.</summary>
    void Expect(long bytes);

    /// <summary>Announces an allocation that can be refused. Returns false if the process has no room for it.</summary>
    bool Admit(long bytes);
}
