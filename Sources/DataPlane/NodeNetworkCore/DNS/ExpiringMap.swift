import Base

/// A dictionary of bounded weight whose entries expire.
///
/// New entries are added to the young generation. When it reaches half of the maximum weight, it
/// replaces the old generation. The oldest entries are therefore evicted first, without sorting or
/// sweeping.
struct ExpiringMap<Key: Hashable, Value> {
  private let weightMax: Int
  private var young: [Key: (value: Value, expiry: Instant)] = [:]
  private var old: [Key: (value: Value, expiry: Instant)] = [:]
  private var youngWeight = 0

  init(weightMax: Int) {
    self.weightMax = weightMax
  }

  /// The number of entries, including expired entries that have not been evicted.
  var count: Int { young.count + old.count }

  func entry(for key: Key, at now: Instant) -> (value: Value, expiry: Instant)? {
    guard let entry = young[key] ?? old[key], now < entry.expiry else { return nil }
    return entry
  }

  mutating func insert(_ value: Value, for key: Key, until expiry: Instant, weight: Int = 1) {
    guard weight <= weightMax / 2 else { return }
    if youngWeight + weight > weightMax / 2 { (old, young, youngWeight) = (young, [:], 0) }
    old[key] = nil
    young[key] = (value, expiry)
    youngWeight += weight
  }
}
