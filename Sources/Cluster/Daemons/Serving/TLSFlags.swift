public import Base
public import ClusterCore
import CommandKit
public import Cryptography

extension FlagSet {
  /// Declares the TLS restrictions of kube-apiserver and the kubelet.
  mutating func declareTLSFlags() {
    declare(
      "tls-min-version", .text, default: "VersionTLS12",
      help: "minimum TLS version: VersionTLS12 or VersionTLS13")
    declare(
      "tls-cipher-suites", .repeated,
      help: "comma-separated names of the allowed TLS cipher suites, such as "
        + "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")
  }
}

extension FlagValues {
  public func tlsPolicy() throws(InvalidFlagError) -> TLSPolicy {
    var policy = TLSPolicy()
    switch text("tls-min-version") {
    case "VersionTLS12": policy.versionMin = .tls12
    case "VersionTLS13": policy.versionMin = .tls13
    default: throw InvalidFlagError("--tls-min-version: expected VersionTLS12 or VersionTLS13")
    }
    policy.cipherSuites = listValue("tls-cipher-suites")
    guard !policy.cipherSuites.isEmpty else { return policy }
    _ = try InvalidFlagError.withContext("--tls-cipher-suites") {
      try TLSContext(.client(trustedFile: nil).restricted(by: policy))
    }
    return policy
  }
}
