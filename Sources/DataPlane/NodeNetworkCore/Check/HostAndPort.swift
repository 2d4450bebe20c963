public import Base

/// The parts of a string such as `web`, `web:80`, `fd00::1` or `[fd00::1]:80`.
public struct HostAndPort {
  public let host: String
  public let port: UInt16?

  public init?(_ text: String) {
    var host = text[...]
    if IPAddress(text) == nil, text.last != "]", let colon = text.lastIndex(of: ":") {
      guard let number = UInt16(text[colon...].dropFirst()), number > 0 else { return nil }
      host = text[..<colon]
      port = number
    } else {
      port = nil
    }
    self.host = String(host.first == "[" && host.last == "]" ? host.dropFirst().dropLast() : host)
  }
}

extension IPEndpoint {
  public init?(text: String) {
    guard let parts = HostAndPort(text), let address = IPAddress(parts.host), let port = parts.port
    else { return nil }
    self.init(address, port: port)
  }
}
