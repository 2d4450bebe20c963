import Base
import StoreServerCore

/// A fake cipher. It hides nothing, but sealed data opens only with the same key and context.
struct SimulatedEncryptionKey: EncryptionKey {
  let name: UInt64

  /// Returns random encryption settings for one start of a member. The member encrypts with one of
  /// two keys or not at all, and can decrypt with both.
  static func randomEncryption(_ random: inout PRNG) -> EncryptionAtRest {
    let keys = [SimulatedEncryptionKey(name: 1), SimulatedEncryptionKey(name: 2)]
    return EncryptionAtRest(current: (keys + [nil])[random.randomBelow(3)], previous: keys)
  }

  func seal(_ plain: Bytes, context: Bytes) -> Bytes {
    Bytes(joining: [Bytes("\(name)"), context, plain])
  }

  func open(_ sealed: Bytes, context: Bytes) -> Bytes? {
    let label = seal(Bytes(), context: context)
    return sealed.hasPrefix(label) ? sealed.dropFirst(label.count) : nil
  }
}
