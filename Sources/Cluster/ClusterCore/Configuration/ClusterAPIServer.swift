/// An API server of a cluster on this host.
public struct ClusterAPIServer: Hashable, JSONRecord {
  /// The server's number, starting at 1.
  public var number: Int
  /// The HTTPS port on 127.0.0.1.
  public var port: UInt16

  public static let countMax = 5

  /// The process name, which is also the CN of its store client certificate.
  public var name: String { "apiserver-\(number)" }
  public var url: String { "https://127.0.0.1:\(port)" }

  public static func defaultPort(_ number: Int) -> UInt16 { UInt16(6443 + number - 1) }

  /// The first server, with its default port.
  public static let first = ClusterAPIServer(number: 1, port: defaultPort(1))

  public static let jsonDefaults = ClusterAPIServer(number: 1, port: 0)
  public static let jsonMembers: Members = [
    .required("number", \.number) { (1...countMax).contains($0) ? $0 : nil },
    .required("port", \.port),
  ]
}
