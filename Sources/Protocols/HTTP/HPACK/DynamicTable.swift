import Base

/// The HPACK dynamic table (RFC 7541 §2.3.2, §4).
struct DynamicTable: Sendable {
  struct Field: Sendable {
    let field: HeaderField
    /// Whether the name and value contain only allowed characters. Checked once, on insertion.
    let isValid: Bool
  }

  /// The table size: name length + value length + 32 for each entry (§4.1). At most `bytesMax`.
  private(set) var bytes = 0
  private(set) var bytesMax: Int
  private var entries = Deque<Field>()

  init(bytesMax: Int) {
    self.bytesMax = bytesMax
  }

  /// Returns the entry at `position`, counted from the newest, or nil if out of range.
  subscript(position: Int) -> Field? {
    position < entries.count ? entries[position] : nil
  }

  /// Evicts the oldest entries until the new one fits. An entry larger than the table empties it
  /// (§4.4).
  mutating func insert(_ entry: Field) {
    let size = Self.entrySize(entry)
    evict(downTo: bytesMax - size)
    guard size <= bytesMax else { return }
    entries.prepend(entry)
    bytes += size
  }

  mutating func resize(to newMax: Int) {
    bytesMax = newMax
    evict(downTo: newMax)
  }

  private mutating func evict(downTo limit: Int) {
    while bytes > limit, let oldest = entries.popLast() { bytes -= Self.entrySize(oldest) }
  }

  private static func entrySize(_ entry: Field) -> Int {
    entry.field.name.count + entry.field.value.count + 32
  }
}
