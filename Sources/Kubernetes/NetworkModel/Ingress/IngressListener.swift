import Base

/// A port on which a node accepts HTTP or HTTPS, written as `https-8443`.
public struct IngressListener: Hashable, Sendable, LosslessStringConvertible {
  public let port: UInt16
  public let usesTLS: Bool

  public init(port: UInt16, usesTLS: Bool) { (self.port, self.usesTLS) = (port, usesTLS) }

  public init?(_ text: String) {
    guard let (scheme, number) = text.split(atFirst: "-"), let port = UInt16(number), port > 0,
      scheme == "http" || scheme == "https"
    else { return nil }
    self.init(port: port, usesTLS: scheme == "https")
  }

  public var scheme: String { usesTLS ? "https" : "http" }
  public var description: String { "\(scheme)-\(port)" }

  public var isStandard: Bool { port == (usesTLS ? 443 : 80) }
}
