import Base

/// A password hash as `htpasswd` or `openssl passwd` writes it.
public struct PasswordHash: Hashable, Sendable {
  public let text: String
  /// The approximate time that one check takes, in milliseconds; 0 for Apache's own hash formats.
  public let cost: Int

  private static let alphabet = Set(
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789./+=$".utf8)

  /// Returns nil for an unknown format, and for a cost of more than about 250 ms.
  public init?(_ text: String) {
    self.text = text
    let digest = text.removingPrefix("{SHA}")
    guard text.utf8.count <= 128, (digest ?? text).utf8.allSatisfy(Self.alphabet.contains) else {
      return nil
    }
    if digest?.utf8.count == 28 {
      cost = 0
      return
    }
    let parts = text.split(byte: "$", omittingEmptySubsequences: false)
    guard (4...5).contains(parts.count), parts[0].isEmpty else { return nil }
    switch (parts[1], parts[parts.count - 1].count) {
    case ("apr1", 22) where parts.count == 4: cost = 0
    case ("1", 22): cost = 1
    case ("2a", 53), ("2b", 53), ("2y", 53):
      guard let exponent = Int(parts[2]), (4...12).contains(exponent) else { return nil }
      cost = 1 << (exponent - 4)
    case ("5", 43), ("6", 86):
      guard let rounds = Int(parts[2].removingPrefix("rounds=") ?? "5000"),
        (1000...500_000).contains(rounds)
      else { return nil }
      cost = 1 + rounds / 2000
    default: return nil
    }
  }
}
