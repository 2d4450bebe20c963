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

  public static let first = numbered(1)

  /// Returns a server with its default port.
  static func numbered(_ number: Int) -> Self { Self(number: number, port: UInt16(6442 + number)) }

  public static let jsonDefaults = ClusterAPIServer(number: 1, port: 0)
  public static let jsonMembers: Members = [
    .required("number", \.number) { (1...countMax).contains($0) ? $0 : nil },
    .required("port", \.port),
  ]
}
