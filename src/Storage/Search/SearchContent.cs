namespace Picodata.Storage;

/// <summary>
/// What a search index knows: segments that describe one past state of its table, and the keys that have changed around that state
/// (docs/internals/search-indexes.md). Its methods say when it needs an update. Thread-safe; its lock nests inside the engine's.
/// </summary>
internal sealed class SearchContent(RowTree table, long firstEpoch)
{
    /// <summary>Changes that may wait for an update: while nobody searches, and while somebody does.</summary>
    private const int MostUnsearched = 4096, MostSearched = 16;

    /// <summary>Bounds for the bytes of the log. A build has the largest. An index whose log outgrows its bound is built again.</summary>
    private const int LeastLog = 4 << 20, LargestLog = 64 << 20;

    private readonly Lock gate = new();
    private readonly KeyLog log = new(firstEpoch);

    /// <summary>Null until the first update has ended.</summary>
    private PostingSegment[]? segments;

    /// <summary>The position in the log whose state the segments describe.</summary>
    private long covered;

    /// <summary>Since the last build: the rows whose terms were replaced, and how often searches may have met their old terms.</summary>
    private long replaced, wastedChecks;

    public long Size
    {
        get
        {
            lock (gate)
            {
                return segments?.Sum(segment => (long)segment.Size) ?? 0;
            }
        }
    }

    /// <summary>True when searches can use the segments.</summary>
    public bool IsBuilt
    {
        get
        {
            lock (gate)
            {
                return IsUsable;
            }
        }
    }

    private bool IsUsable => segments is not null && covered >= log.Start;

    /// <summary>True when old terms have cost searches several times as much as a build would, or take most of the memory.</summary>
    private bool IsWorn => wastedChecks > (8 * table.Count) + MostUnsearched
        || segments!.Sum(segment => (long)segment.RowCount) > (3 * table.Count) + MostUnsearched;

    /// <summary>Notes a change of a row. Returns true when an update is due.</summary>
    public bool Add(ReadOnlySpan<byte> key, long epoch, bool replacesRow)
    {
        lock (gate)
        {
            log.Add(key, epoch);
            replaced += replacesRow ? 1 : 0;
            if (log.Size > (IsUsable ? Math.Clamp(8 * table.Count, LeastLog, LargestLog) : LargestLog))
            {
                log.Lose(epoch);
            }

            return log.End - covered >= MostUnsearched;
        }
    }

    /// <summary>Notes a change whose key is not known. The index serves no search until it is built again.</summary>
    public void Lose(long epoch)
    {
        lock (gate)
        {
            log.Lose(epoch);
        }
    }

    /// <summary>Returns the candidates for a view; null when the index cannot serve it, or they are more than a limit.</summary>
    public TermMatch? Match(ReadView view, TermQuery query, long most, out bool needsUpdate)
    {
        TermMatch match;
        lock (gate)
        {
            needsUpdate = !IsUsable || log.End - covered >= MostSearched || IsWorn;
            if (!IsUsable || log.PositionOf(view.Epoch) is not { } seen || Math.Abs(seen - covered) > most)
            {
                return null;
            }

            match = new TermMatch(segments!, log.Between(Math.Min(seen, covered), Math.Max(seen, covered)));
        }

        bool fits = match.Find(query, most);
        lock (gate)
        {
            wastedChecks += Math.Min(fits ? match.Count : table.Count, replaced);
        }

        return fits ? match : null;
    }

    /// <summary>Plans the update to a view, and takes the view over. Returns null when the segments describe it already.</summary>
    public SegmentUpdate? PlanUpdate(Engine engine, ReadView view)
    {
        lock (gate)
        {
            // The log can have overflowed since the view was opened. Such an update is outdated from its beginning.
            long position = log.PositionOf(view.Epoch) ?? -1;
            if (!IsUsable || IsWorn || position < 0)
            {
                replaced = wastedChecks = 0;
                return new SegmentUpdate(engine, view, table, null, []) { Position = position };
            }

            return position == covered ? null
                : new SegmentUpdate(engine, view, table, log.Between(covered, position), segments!) { Position = position };
        }
    }

    /// <summary>True when the log has lost changes that came after the update's view.</summary>
    public bool IsOutdated(SegmentUpdate update)
    {
        lock (gate)
        {
            return update.Position < log.Start;
        }
    }

    /// <summary>Takes the segments of a complete update. Returns true when the next one is due.</summary>
    /// <param name="oldestEpoch">Of the oldest open view. The log keeps what that needs, up to half of the least bound.</param>
    public bool Take(SegmentUpdate update, long oldestEpoch)
    {
        lock (gate)
        {
            Replace([.. update.Segments.Select(segment => segment.Hold())]);
            covered = update.Position;
            log.ForgetBefore(log.Size > LeastLog / 2 ? covered : Math.Min(covered, log.PositionOf(oldestEpoch) ?? log.Start));
            return !IsUsable || log.End - covered >= MostUnsearched || IsWorn;
        }
    }

    /// <summary>Frees the segments. Searches get no candidates until all rows have been read again.</summary>
    public void Clear()
    {
        lock (gate)
        {
            Replace(null);
        }
    }

    private void Replace(PostingSegment[]? next)
    {
        Array.ForEach(segments ?? [], segment => segment.Release());
        segments = next;
    }
}
