import ClusterCore

/// An API server of a cluster on this host.
struct ClusterAPIServer: Hashable, JSONRecord {
  /// The server's number, starting at 1.
  var number: Int
  /// The HTTPS port on 127.0.0.1.
  var port: UInt16

  static let countMax = 5

  /// The process name, which is also the CN of its store client certificate.
  var name: String { "apiserver-\(number)" }
  var url: String { "https://127.0.0.1:\(port)" }

  static func defaultPort(_ number: Int) -> UInt16 { UInt16(6443 + number - 1) }

  static let jsonDefaults = ClusterAPIServer(number: 1, port: 0)
  static let jsonMembers: Members = [
    .required("number", \.number) { (1...countMax).contains($0) ? $0 : nil },
    .required("port", \.port),
  ]
}
