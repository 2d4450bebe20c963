import Base

/// A text such as `web`, `web:80`, `fd00::1` or `[fd00::1]:80`, taken apart.
struct HostAndPort {
  let host: String
  let port: UInt16?

  /// Returns nil if what stands for the port is none.
  init?(_ text: String) {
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
  init?(text: String) {
    guard let parts = HostAndPort(text), let address = IPAddress(parts.host), let port = parts.port
    else { return nil }
    self.init(address, port: port)
  }
}
