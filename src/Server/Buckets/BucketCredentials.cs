using System.Net.Sockets;
using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.Runtime.Credentials;

namespace Picodata.Server;

/// <summary>
/// Access keys of an object storage. The files that hold them are read at every call, for keys may be exchanged at any time, also by a link that leads elsewhere, as mounted secrets do it. Keys of a role are lent for a time,
/// and the library fetches new ones before it is over. While a file is written anew, and holds none that can be used, the ones before serve. For all threads.
/// </summary>
/// <param name="file">As ~/.aws/credentials is; null: they are looked for where all programs look.</param>
internal sealed class BucketCredentials(string? file) : AWSCredentials
{
    private readonly Lock door = new();
    private string? seen;
    private AWSCredentials? found;

    public override ImmutableCredentials GetCredentials() => GetCredentialsAsync().GetAwaiter().GetResult();

    /// <summary>Throws <see cref="NoCredentialsException"/>, whatever the reason.</summary>
    public override async Task<ImmutableCredentials> GetCredentialsAsync()
    {
        try
        {
            return await Find().GetCredentialsAsync().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not NoCredentialsException)
        {
            throw new NoCredentialsException(Describe(failure), failure);
        }
    }

    /// <summary>The storage does not take them: the next call looks for others.</summary>
    public void Forget()
    {
        lock (door)
        {
            found = null;
        }
    }

    private AWSCredentials Find()
    {
        string text = Read(file ?? SharedCredentialsFile.DefaultFilePath) + Read(SharedCredentialsFile.DefaultConfigFilePath);
        lock (door)
        {
            if (found is null || text != seen)
            {
                try
                {
                    found = file is null ? LookAround() : ReadProfile(file);
                }
                catch (AmazonClientException) when (found is not null)
                {
                    // as said; when the storage refuses the old ones, it is looked again, and told why
                }

                seen = text;
            }

            return found;
        }
    }

    private static AWSCredentials LookAround()
    {
        using var places = new DefaultAWSCredentialsIdentityResolver();
        return places.ResolveIdentity(null);
    }

    private static AWSCredentials ReadProfile(string file)
    {
        string name = DefaultAWSCredentialsIdentityResolver.GetProfileName();
        try
        {
            (SharedCredentialsFile profiles, CredentialProfile? profile) = Parse(file, name);
            return profile?.CanCreateAWSCredentials == true
                ? AWSCredentialsFactory.GetAWSCredentials(profile, profiles, nonCallbackOnly: true)
                : throw new InvalidDataException($"it needs a section [{name}] with aws_access_key_id and aws_secret_access_key, or with role_arn and source_profile");
        }
        catch (Exception unfit) when (unfit is IOException or UnauthorizedAccessException or InvalidOperationException or InvalidDataException)
        {
            throw new NoCredentialsException($"{file} has no object storage credentials: {unfit.Message}", unfit);
        }
    }

    private static (SharedCredentialsFile Profiles, CredentialProfile? Profile) Parse(string file, string name)
    {
        _ = File.ReadAllText(file); // the library takes one that it cannot read for an empty one
        try
        {
            var profiles = new SharedCredentialsFile(file);
            return (profiles, profiles.TryGetProfile(name, out CredentialProfile found) ? found : null);
        }
        catch (InvalidDataException)
        {
            throw new InvalidDataException("it is not in the format of ~/.aws/credentials"); // the library quotes the line, and that may hold a key
        }
    }

    /// <summary>Only to see whether it is another one.</summary>
    private static string Read(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllText(path) : "";
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    private static string Describe(Exception failure)
    {
        const string Lender = "AWS_ENDPOINT_URL_STS";
        return BucketFailure.Inner<AmazonServiceException>(failure) is { } refused ? $"the role's credentials are refused: {refused.Message} ({refused.ErrorCode}); check AWS_ROLE_ARN or role_arn, the role's trust policy, and {Lender}"
            : BucketFailure.Inner<SocketException>(failure) is { } socket ? $"the service that issues role credentials cannot be reached: {socket.Message}; check {Lender}, the route and the firewall"
            : BucketFailure.Inner<HttpRequestException>(failure) is { } http ? $"the service that issues role credentials cannot be reached: {http.InnerException?.Message ?? http.Message}; check {Lender}, and its certificate"
            : BucketFailure.Inner<IOException>(failure) is { } unreadable ? $"a file with credentials cannot be read: {unreadable.Message}; check AWS_WEB_IDENTITY_TOKEN_FILE"
            : failure is ProcessAWSCredentialException ? "the `credential_process` program returned no credentials"
            : failure is ProfileNotFoundException ? $"AWS_PROFILE names a section that neither {SharedCredentialsFile.DefaultFilePath} nor {SharedCredentialsFile.DefaultConfigFilePath} has"
            : $"there are no credentials that can be used: set {BucketFailure.Keys}";
    }
}

/// <summary>There is nothing that an object storage could be asked with; the message says where it was looked for, and what to do.</summary>
internal sealed class NoCredentialsException(string message, Exception? cause = null) : AmazonClientException(message, cause);
