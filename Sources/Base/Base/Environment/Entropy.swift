/// A source of random seeds, identifiers and jitter. Not for keys, which `SecureRandom` generates.
public protocol Entropy: AnyObject {
  func next() -> UInt64
}
