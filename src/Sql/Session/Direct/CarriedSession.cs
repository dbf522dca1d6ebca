using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>
/// Lets a round change its client's session in a rented one (docs/internals/direct.md). A profile lacks what RESET goes back to. So the
/// rented session takes all the client's settings when the round first needs them, and gets its own back afterwards.
/// A plain SET needs them only when its transaction commits.
/// </summary>
internal sealed class CarriedSession(SessionSettings settings, RoundRefusal refusal, (uint User, uint Database) login) : ICarriedSession
{
    private byte[]? ofClient, own;

    /// <summary>True when the round may have changed the session.</summary>
    public bool IsInUse => own is not null;

    public Discards Discards { get; private set; }

    /// <param name="clientSettings">As <see cref="RoundTerms.Settings"/>.</param>
    public void Begin(byte[]? clientSettings) => ofClient = clientSettings;

    public void Require()
    {
        if (IsInUse)
        {
            return;
        }

        refusal.Require(ofClient is not null, HomeReason.Command);
        settings.Rebase(() =>
        {
            own = StoredSettings.Write(settings, login);
            StoredSettings.Read(ofClient!, settings, login);
        });
    }

    /// <summary>Notes what the client's session has to discard too.</summary>
    public void Discard(Discards discards)
    {
        Require();
        Discards |= discards;
    }

    /// <summary>Call this outside of a transaction.</summary>
    public void End()
    {
        if (own is not null)
        {
            StoredSettings.Read(own, settings, login);
        }

        (ofClient, own, Discards) = (null, null, Discards.None);
    }
}
