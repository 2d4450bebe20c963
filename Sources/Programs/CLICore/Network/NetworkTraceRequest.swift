import NodeNetworkCore
public import Base

/// The source and destination of a network trace, as the user specified them.
public struct NetworkTraceRequest: Sendable {
  let client: Client
  let target: Target
  /// The port, or nil for the target's first port.
  let port: UInt16?
  let transport: IPProtocol
  /// The IP family, or nil for the target's primary family.
  let family: IPFamily?

  enum Client: Equatable {
    case pod(NamespacedName)
    case address(IPAddress)
    case outside
  }

  enum Target: Equatable {
    case pod(NamespacedName)
    case service(NamespacedName)
    case address(IPAddress)
    case name(String)
  }

  public enum ParseError: Error, Equatable, CustomStringConvertible {
    case client(String)
    case target(String)
    case port(String)
    case mixedFamilies

    public var description: String {
      switch self {
      case .client(let text):
        "invalid source \"\(text)\": expected POD, pod/NAMESPACE/POD, an IP address, or \"outside\""
      case .target(let text):
        "invalid destination \"\(text)\": expected a DNS name, an IP address, "
          + "svc/[NAMESPACE/]NAME or pod/[NAMESPACE/]NAME"
      case .port(let text):
        "\"\(text)\": expected a port from 1 to 65535, as in web:80 or [fd00::1]:80"
      case .mixedFamilies: "the addresses and --family must be all IPv4 or all IPv6"
      }
    }
  }

  /// `namespace` is the default for names without a namespace.
  public init(
    from: String, to: String, namespace: String, transport: IPProtocol = .tcp,
    family: IPFamily? = nil
  ) throws(ParseError) {
    guard let client = Self.parseClient(from, in: namespace) else { throw .client(from) }
    guard let destination = HostAndPort(to) else { throw .port(to) }
    guard let target = Self.parseTarget(destination.host, in: namespace) else { throw .target(to) }
    let named = [family, IPAddress(from)?.family, IPAddress(destination.host)?.family]
    let families = Set(named.compactMap(\.self))
    guard families.count <= 1 else { throw .mixedFamilies }
    self.client = client
    self.target = target
    port = destination.port
    self.transport = transport
    self.family = families.first
  }

  private static func parseClient(_ text: String, in namespace: String) -> Client? {
    if text == "outside" { return .outside }
    return switch parseTarget(text, in: namespace) {
    case .pod(let name): .pod(name)
    case .name(let name): .pod(NamespacedName(namespace: namespace, name: name))
    case .address(let address): .address(address)
    case .service, nil: nil
    }
  }

  private static func parseTarget(_ text: String, in namespace: String) -> Target? {
    let parts = text.split(byte: "/", omittingEmptySubsequences: false).map(String.init)
    guard let last = parts.last, parts.count <= 3, !parts.contains("") else { return nil }
    guard parts.count > 1 else { return IPAddress(text).map(Target.address) ?? .name(text) }
    let name = NamespacedName(namespace: parts.count == 3 ? parts[1] : namespace, name: last)
    return switch parts[0] {
    case "po", "pod", "pods": .pod(name)
    case "svc", "service", "services": .service(name)
    default: nil
    }
  }
}
