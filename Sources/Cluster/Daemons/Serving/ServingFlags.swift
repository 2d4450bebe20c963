public import Base
public import ClusterCore
import CommandKit
public import EventLoop
public import Linux

/// Readers for the flags that long-running components have in common.
extension FlagValues {
  func socketAddress(_ name: String) throws(InvalidFlagError) -> SocketAddress {
    guard let address = SocketAddress(flag: text(name)) else {
      throw InvalidFlagError(
        "--\(name): expected an IP address and a port, such as 127.0.0.1:10257")
    }
    return address
  }

  public func logLevel() throws(InvalidFlagError) -> LogLevel {
    guard let level = LogLevel(name: text("log-level")) else {
      throw InvalidFlagError("--log-level: expected debug, info, warn or error")
    }
    return level
  }
}

extension FlagSet {
  mutating func declareLogLevel() {
    declare("log-level", .text, default: "info", help: "log level: debug, info, warn or error")
  }
}

extension SocketAddress {
  /// Reads `192.0.2.10:6443` or `[::1]:6443`.
  public init?(flag text: String) {
    guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[text.index(after: colon)...])
    else { return nil }
    var host = text[..<colon]
    if host.hasPrefix("[") && host.hasSuffix("]") { host = host.dropFirst().dropLast() }
    guard let address = SocketHost(String(host)) else { return nil }
    self.init(address, port: port)
  }
}
