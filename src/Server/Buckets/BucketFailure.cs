using System.Net;
using System.Net.Sockets;
using Amazon.Runtime.Internal;
using Amazon.S3;

namespace Picodata.Server;

/// <summary>What an object storage's errors mean, and what to do. Never with credentials.</summary>
internal static class BucketFailure
{
    public const string Keys = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AWS_PROFILE or `instance.s3.credentials_file` (--s3-credentials-file)";

    private const string Region = "`instance.s3.region` (--s3-region)", Endpoint = "`instance.s3.endpoint` (--s3-endpoint)";

    public static string Describe(Exception failure, string bucket, BucketSettings settings)
    {
        string where = settings.Endpoint ?? $"Amazon S3 in {settings.Region ?? "its region"}";
        return failure switch
        {
            NoCredentialsException missing => missing.Message,
            AmazonS3Exception refused => $"{where}: {Describe(refused, bucket, settings)}",
            _ when Inner<SocketException>(failure) is { } socket => $"{where} cannot be reached: {socket.Message}; check {Endpoint}, its port, the route and the firewall",
            _ when Inner<HttpRequestException>(failure) is { } http => $"{where} cannot be reached: {http.InnerException?.Message ?? http.Message}; check {Endpoint}, and with https its certificate",
            OperationCanceledException or TimeoutException => $"{where} does not answer in time; check {Endpoint}, the route and the firewall",
            IOException cut => $"{where}: the connection broke repeatedly: {cut.Message}",
            _ => $"{where}: a request to bucket {bucket} failed: {failure.Message}",
        };
    }

    /// <summary>Other credentials may do.</summary>
    public static bool IsOfCredentials(AmazonS3Exception refused) => refused.ErrorCode is
        "InvalidAccessKeyId" or "SignatureDoesNotMatch" or "InvalidToken" or "ExpiredToken" or "ExpiredTokenException" or "TokenRefreshRequired" or "InvalidClientTokenId" or "RequestExpired";

    public static T? Inner<T>(Exception? failure)
        where T : Exception
    {
        while (failure is not (null or T))
        {
            failure = failure.InnerException;
        }

        return failure as T;
    }

    private static string Describe(AmazonS3Exception refused, string bucket, BucketSettings settings) => refused.ErrorCode switch
    {
        "NoSuchBucket" => $"there is no bucket {bucket}: create it, or correct the address",
        "RequestTimeTooSkewed" => $"the clocks of this machine and the object storage differ: it is {DateTimeOffset.UtcNow:yyyy-MM-dd HH:mm:ss} UTC here; synchronize the clocks with NTP",
        "PermanentRedirect" or "TemporaryRedirect" or "IllegalLocationConstraintException" or "AuthorizationHeaderMalformed" => Elsewhere(refused, bucket, settings),
        "ExpiredToken" or "ExpiredTokenException" or "RequestExpired" => $"the credentials have expired ({refused.ErrorCode}): renew {Keys}; they are read again for every request",
        _ when IsOfCredentials(refused) => $"the credentials were rejected ({refused.ErrorCode}): correct {Keys}",
        "PreconditionFailed" => $"an object in bucket {bucket} was replaced while it was read: try again",
        "NoSuchKey" => $"an object in bucket {bucket} was removed while it was read",
        _ when refused.StatusCode == HttpStatusCode.Forbidden =>
            $"these credentials lack a permission on bucket {bucket} ({refused.ErrorCode}): allow them to list it and its uploads, and to read, write and delete objects",
        _ => $"bucket {bucket}: {refused.Message} ({refused.ErrorCode}, HTTP {(int)refused.StatusCode})",
    };

    /// <summary>The storage tells where, in a header or in words.</summary>
    private static string Elsewhere(AmazonS3Exception refused, string bucket, BucketSettings settings)
    {
        string? region = Inner<HttpErrorResponseException>(refused)?.Response?.GetHeaderValue("x-amz-bucket-region");
        string there = string.IsNullOrEmpty(region) ? $"in another region ({refused.Message}): set {Region}" : $"in region {region}: set {Region} to it";
        return $"bucket {bucket} is {there}{(settings.Endpoint is null ? "" : $", and {Endpoint} to that region's address")}";
    }
}
