public import Base
import ClusterCore
import Cryptography
import EventLoop
import HTTP
import Linux
public import Transport

extension FlagValues {
  /// Reads the API server endpoints from the flag `servers`, and the TLS settings from
  /// `--api-cacert`, `--api-cert` and `--api-key`. Returns nil if none of them is set.
  public func apiAccess(servers: String) throws -> (
    endpoints: [Endpoint], settings: ChannelSettings
  )? {
    let endpoints = try listValue(servers).map { try Self.parseEndpoint($0, flag: servers) }
    let files = ["api-cert", "api-key", "api-cacert"].map { text($0) }
    if endpoints.isEmpty, files.allSatisfy(\.isEmpty) { return nil }
    guard !endpoints.isEmpty, !files.contains(where: \.isEmpty) else {
      throw InvalidFlagError(
        "--\(servers), --api-cacert, --api-cert and --api-key must be used together")
    }
    let credentials = TLSCredentials(certificateFile: files[0], privateKeyFile: files[1])
    let tls = try TLSContext(.client(credentials, trustedFile: files[2], protocols: ["http/1.1"]))
    // Name resolution blocks, and must not delay lease renewals.
    let hasNames = endpoints.contains { SocketHost($0.host) == nil }
    let workers = hasNames ? try WorkerPool(threads: 1) : nil
    return (endpoints, ChannelSettings(tls: tls, workers: workers))
  }

  private static func parseEndpoint(_ text: String, flag: String) throws(InvalidFlagError)
    -> Endpoint
  {
    let invalidValue = InvalidFlagError(
      "--\(flag): expected HOST:PORT addresses, such as 192.0.2.10:6443")
    guard let url = try? URL(text.hasPrefix("https://") ? text : "https://" + text) else {
      throw invalidValue
    }
    guard url.target == "/", let port = url.effectivePort else { throw invalidValue }
    return Endpoint(host: url.host, port: port)
  }
}
