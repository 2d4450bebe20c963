import Base
import StoreServerCore

/// Stands in for a cipher. It hides nothing, but what it has sealed opens only under the same key
/// and in the same place.
struct SimulatedKey: EncryptionKey {
  let name: UInt64

  /// Returns keys for one start of a member: any of two encrypts, or none.
  static func encryption(_ random: inout PRNG) -> Encryption {
    let keys = [SimulatedKey(name: 1), SimulatedKey(name: 2)]
    return Encryption(current: (keys + [nil])[random.below(3)], previous: keys)
  }

  func seal(_ plain: Bytes, context: Bytes) -> Bytes {
    Bytes(joining: [Bytes("\(name)"), context, plain])
  }

  func open(_ sealed: Bytes, context: Bytes) -> Bytes? {
    let label = seal(Bytes(), context: context)
    return sealed.hasPrefix(label) ? sealed.dropFirst(label.count) : nil
  }
}
