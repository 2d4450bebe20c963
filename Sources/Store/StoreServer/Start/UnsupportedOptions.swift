import Base

/// etcd's flags for features that this store does not have.
enum UnsupportedOptions {
  /// Flags that only tune etcd's internals or one of the features in `rejected`. They are ignored
  /// with a warning.
  static let ignored: [(name: String, kind: FlagSet.Kind)] = {
    let alsoExperimental = [
      "bootstrap-defrag-threshold-megabytes", "distributed-tracing-address",
      "distributed-tracing-instance-id", "distributed-tracing-sampling-rate",
      "distributed-tracing-service-name", "downgrade-check-time",
    ]
    let experimental = [
      "backend-bbolt-freelist-type", "compaction-batch-limit", "compaction-sleep-interval",
      "snapshot-catch-up-entries", "snapshot-catchup-entries", "warning-unary-request-duration",
    ]
    let discovery = [
      "cacert", "cert", "dial-timeout", "fallback", "keepalive-time", "keepalive-timeout", "key",
      "password", "proxy", "request-timeout", "srv-name", "user",
    ]
    let proxy = [
      "dial-timeout", "failure-wait", "read-timeout", "refresh-interval", "write-timeout",
    ]
    var texts = alsoExperimental + (alsoExperimental + experimental).map { "experimental-" + $0 }
    texts += discovery.map { "discovery-" + $0 } + proxy.map { "proxy-" + $0 }
    texts += [
      "client-cert-file", "client-key-file", "log-package-levels", "log-rotation-config-json",
      "raft-read-timeout", "raft-write-timeout", "v2-deprecation",
    ]
    let booleans = [
      "discovery-insecure-skip-tls-verify", "discovery-insecure-transport",
      "experimental-enable-lease-checkpoint", "experimental-enable-lease-checkpoint-persist",
      "experimental-stop-grpc-service-on-defrag", "experimental-txn-mode-write-with-shared-buffer",
      "socket-reuse-port", "unsafe-no-fsync",
    ]
    return texts.map { ($0, .text) } + booleans.map { ($0, .boolean) }
  }()

  /// Boolean flags for behavior that this store always has. Only `false` causes a warning.
  private static let alwaysOn = [
    "socket-reuse-address", "peer-skip-client-san-verification",
    "experimental-peer-skip-client-san-verification",
  ]

  /// Unsupported features that a user would rely on, each with its alternative.
  private static let rejected: [(names: [String], kind: FlagSet.Kind, reason: String)] = [
    (
      ["discovery", "discovery-srv", "discovery-endpoints", "discovery-token"], .text,
      "discovery is not supported; list the members in --initial-cluster"
    ),
    (
      ["proxy", "experimental-enable-v2v3"], .text,
      "the etcd v2 API and v2 proxy are not supported; use v3 clients and connect "
        + "them directly to the members"
    ),
    (
      ["enable-distributed-tracing", "experimental-enable-distributed-tracing"], .boolean,
      "tracing is not supported; remove the setting"
    ),
    (
      ["enable-log-rotation"], .boolean,
      "log rotation is not built in; use logrotate on the files listed in "
        + "--log-outputs"
    ),
    (
      ["memory-mlock", "experimental-memory-mlock"], .boolean,
      "memory locking is not supported; set MemorySwapMax=0 in the systemd unit instead"
    ),
  ]

  static func declareFlags(_ flags: inout FlagSet) {
    for name in alwaysOn {
      flags.declare(
        name, .boolean,
        help: "accepted for etcd compatibility; the store always behaves as if this flag were "
          + "true")
    }
    for (names, kind, reason) in rejected {
      for name in names { flags.declare(name, kind, help: reason) }
    }
    for (name, kind) in ignored {
      flags.declare(name, kind, help: "accepted for etcd compatibility; has no effect")
    }
  }

  /// Returns warnings for ignored flags, and throws if an unsupported feature is requested.
  static func validateFlags(_ values: FlagValues) throws(ConfigurationError) -> [String] {
    let spelling = AccessOptions(values: values).flagNameAsGiven
    let ineffective =
      ignored.map(\.name).filter(values.isGiven)
      + alwaysOn.filter { values.isGiven($0) && !values.boolean($0) }
    let warnings = ineffective.map { "\(spelling($0)) has no effect on this store" }
    for (names, kind, reason) in rejected {
      for name in names {
        let isSet =
          kind == .boolean ? values.boolean(name) : !["", "off"].contains(values.text(name))
        if isSet { throw .unusable(spelling(name), reason: reason) }
      }
    }
    return warnings
  }
}
