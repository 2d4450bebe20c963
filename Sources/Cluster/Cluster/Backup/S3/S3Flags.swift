import Base
import ClusterCore
import CommandKit
import HTTP
import Linux

/// The flags and AWS environment variables that select an S3 server. Credentials come only from the
/// environment, because other users can read a command line.
enum S3Flags {
  static let names = ["s3-endpoint", "s3-region", "s3-ca-file", "s3-virtual-hosted"]

  static func declare(in flags: inout FlagSet) {
    flags.declare(
      "s3-endpoint", .text,
      help: "URL of the S3-compatible server (default $AWS_ENDPOINT_URL, or else Amazon S3)")
    flags.declare(
      "s3-region", .text, help: "region of the S3 bucket (default $AWS_REGION, or else us-east-1)")
    flags.declare(
      "s3-ca-file", .text,
      help: "PEM CA bundle for verifying the S3 server (default $AWS_CA_BUNDLE)")
    flags.declare(
      "s3-virtual-hosted", .boolean, help: "use URLs such as BUCKET.HOST/KEY, not HOST/BUCKET/KEY")
  }

  static func parseLocation(_ argument: String) throws -> S3Location? {
    guard argument.hasPrefix(bytes: S3Location.scheme) else { return nil }
    guard let location = S3Location(argument) else {
      throw InvalidFlagError(
        "invalid S3 URL \"\(argument)\": expected s3://BUCKET/KEY, "
          + "without empty, '.' or '..' path segments")
    }
    return location
  }

  static func connectionSettings(_ values: FlagValues) throws -> S3ConnectionSettings {
    guard let id = firstEnvironmentValue("AWS_ACCESS_KEY_ID"),
      let secret = firstEnvironmentValue("AWS_SECRET_ACCESS_KEY")
    else {
      throw CommandError(
        "cannot access S3: the credentials are missing",
        advice: "set the environment variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
    }
    let token = firstEnvironmentValue("AWS_SESSION_TOKEN")
    guard [id, token ?? ""].allSatisfy({ $0.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F } }) else {
      throw InvalidFlagError(
        "AWS_ACCESS_KEY_ID and AWS_SESSION_TOKEN must be printable ASCII without spaces")
    }
    let region =
      values.nonEmptyText("s3-region") ?? firstEnvironmentValue("AWS_REGION", "AWS_DEFAULT_REGION")
      ?? "us-east-1"
    guard S3ConnectionSettings.isRegion(region) else {
      throw InvalidFlagError("--s3-region: expected a region name, such as us-east-1")
    }
    let endpointText =
      values.nonEmptyText("s3-endpoint")
      ?? firstEnvironmentValue("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL")
    var access = S3ConnectionSettings(
      endpoint: try endpointURL(endpointText ?? "s3.\(region).amazonaws.com"), region: region,
      accessKeyID: id, secretAccessKey: secret)
    access.sessionToken = token
    access.isVirtualHosted = values.boolean("s3-virtual-hosted")
    if access.isVirtualHosted, IPAddress(try URL(access.endpoint).host) != nil {
      throw InvalidFlagError("--s3-virtual-hosted requires an endpoint with a DNS name")
    }
    access.certificateAuthority = try
      (values.nonEmptyText("s3-ca-file") ?? firstEnvironmentValue("AWS_CA_BUNDLE"))
      .map(readCertificates)
    return access
  }

  /// Without a scheme, the endpoint uses HTTPS.
  private static func endpointURL(_ text: String) throws -> String {
    guard let url = try? URL(text.contains(bytes: "://") ? text : "https://" + text),
      ["http", "https"].contains(url.scheme), ["", "/"].contains(url.path), url.query == nil
    else {
      throw InvalidFlagError(
        "--s3-endpoint: expected a URL without a path, such as https://HOST:9000")
    }
    return "\(url.scheme)://\(url.authority)"
  }

  private static func readCertificates(in path: String) throws -> String {
    let contents = try CommandError.withContext("cannot read the S3 CA bundle \(path)") {
      try Files.read(path).text
    }
    guard contents.contains(bytes: "-----BEGIN CERTIFICATE-----") else {
      throw CommandError("the S3 CA bundle \(path) contains no PEM certificate")
    }
    return contents
  }

  private static func firstEnvironmentValue(_ names: String...) -> String? {
    names.compactMap(Machine.environmentValue).first { !$0.isEmpty }
  }
}
