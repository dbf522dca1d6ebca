using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Picodata.Backup;

namespace Picodata.Server;

/// <summary>
/// How object storages are reached. What is not said here is looked for where all programs for them look: AWS_ENDPOINT_URL_S3, AWS_REGION, and for credentials AWS_ACCESS_KEY_ID with AWS_SECRET_ACCESS_KEY,
/// AWS_WEB_IDENTITY_TOKEN_FILE with AWS_ROLE_ARN, AWS_PROFILE, ~/.aws and the machine's role.
/// </summary>
/// <param name="Endpoint">Null: Amazon's.</param>
/// <param name="PathStyle">True: the bucket's name stands behind the host's, not before it; null: so it is where there is an endpoint.</param>
/// <param name="Credentials">A file as ~/.aws/credentials is.</param>
internal sealed record BucketSettings(string? Endpoint, string? Region, bool? PathStyle, string? Credentials)
{
    private const string AnyRegion = "us-east-1";
    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(5);

    /// <summary>For each attempt: a part has to come through a slow line.</summary>
    public static TimeSpan CallLimit { get; } = TimeSpan.FromMinutes(2);

    /// <summary>What the command line, or an instance's configuration, says.</summary>
    /// <param name="text">Gives the text of one of <see cref="ConfigParameter"/>s below <c>instance.s3</c>.</param>
    public static BucketSettings From(Func<string, string?> text)
    {
        string? endpoint = NotEmpty(text("instance.s3.endpoint")) ?? NotEmpty(Environment.GetEnvironmentVariable("AWS_ENDPOINT_URL_S3")) ?? NotEmpty(Environment.GetEnvironmentVariable("AWS_ENDPOINT_URL"));
        if (endpoint is not null && !(Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? address) && address is { Scheme: "http" or "https", UserInfo: "" }))
        {
            throw new ConfigException("`instance.s3.endpoint` must be https://HOST[:PORT], without a password"); // nor is it repeated here
        }

        string? region = NotEmpty(text("instance.s3.region")) ?? NotEmpty(Environment.GetEnvironmentVariable("AWS_REGION")) ?? NotEmpty(Environment.GetEnvironmentVariable("AWS_DEFAULT_REGION"));
        return new BucketSettings(endpoint, region, text("instance.s3.path_style") is { } style ? style == "true" : null, NotEmpty(text("instance.s3.credentials_file")));
    }

    /// <summary>The disk, and all buckets that can be reached so.</summary>
    public ReachableFiles Files(CancellationToken cancel) => new(new RealFileSystem(), Open, cancel);

    private S3Bucket Open(string name)
    {
        NameLender();
        var credentials = new BucketCredentials(Credentials);
        try
        {
            return new S3Bucket(name, this, credentials, Connect(credentials));
        }
        catch (AmazonClientException unfit)
        {
            throw new IOException($"object storage cannot be reached with these settings: {unfit.Message}", unfit);
        }
    }

    private AmazonS3Client Connect(BucketCredentials credentials)
    {
        var config = new AmazonS3Config
        {
            ForcePathStyle = PathStyle ?? Endpoint is not null,
            ConnectTimeout = ConnectLimit,
            Timeout = CallLimit,
            MaxErrorRetry = 4,
            RetryMode = RequestRetryMode.Standard,
            // other storages than Amazon's do not know the newer checksums; each call's signature has the SHA-256 of what it sends
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (Endpoint is not null)
        {
            config.ServiceURL = Endpoint;
            config.AuthenticationRegion = Region ?? AnyRegion;
        }
        else
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(Region ?? FallbackRegionFactory.GetRegionEndpoint()?.SystemName ?? AnyRegion);
        }

        return new AmazonS3Client(credentials, config);
    }

    /// <summary>Private storages lend a role's credentials at their own address: nobody else is asked, unless the environment says so.</summary>
    private void NameLender()
    {
        const string Lender = "AWS_ENDPOINT_URL_STS";
        if (Endpoint is not null && !new Uri(Endpoint).Host.Contains(".amazonaws.", StringComparison.OrdinalIgnoreCase) && Environment.GetEnvironmentVariable(Lender) is null && Environment.GetEnvironmentVariable("AWS_ENDPOINT_URL") is null)
        {
            Environment.SetEnvironmentVariable(Lender, Endpoint);
        }

        AWSConfigs.AWSRegion ??= Region ?? (Endpoint is null ? null : AnyRegion);
    }

    private static string? NotEmpty(string? text) => string.IsNullOrWhiteSpace(text) ? null : text;
}
