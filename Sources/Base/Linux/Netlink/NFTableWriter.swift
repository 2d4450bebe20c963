public import Base
public import Netlink

/// Keeps one nftables table in its desired state. Each write is one transaction, so packets never
/// see a partial change.
public struct NFTableWriter: ~Copyable {
  public let name: String
  private let family: IPFamily
  private var kernel: NetlinkSocket
  /// The expected generation of the ruleset. A different one means that another writer changed it.
  private var generation: UInt32?

  private static let attemptsMax = 5

  public init(table name: String, family: IPFamily) throws(Errno) {
    self.name = name
    self.family = family
    kernel = try NetlinkSocket(.netfilter)
  }

  /// Reads the table and writes the differences. Sets that are populated by rules keep their
  /// elements.
  ///
  /// - Returns: The number of differences.
  /// - Throws: The kernel's error if it also rejects a newly created table.
  public mutating func synchronize(
    _ layout: NFTTableLayout, elements: [String: [NFTElement]]
  ) throws(Errno) -> Int {
    for attempt in 1...Self.attemptsMax {
      generation = try currentGeneration()
      do throws(Errno) {
        guard let repairs = try changesToRepairTable(toward: layout, elements) else { break }
        return try commit(repairs)
      } catch .interrupted where attempt == Self.attemptsMax {
        // Concurrent writes to other tables interrupted the read. Do not recreate this table,
        // because that would discard its dynamic set elements.
        throw .interrupted
      } catch {
        // A dump is not a consistent snapshot, so a retry may succeed. If all retries fail, the
        // table contains an object that cannot be read or deleted individually, and is recreated.
        continue
      }
    }
    let contents = layout.sets.flatMap {
      NFTChange.diff([], to: elements[$0.name] ?? [], in: $0.name)
    }
    let clearing: [NFTChange] = try findTable() == nil ? [] : [.deleteTable]
    return try commit(clearing + [.addTable] + layout.creation + contents)
  }

  /// Applies the changes atomically and returns the number of differences that they represent.
  @discardableResult
  public mutating func commit(_ changes: [NFTChange]) throws(Errno) -> Int {
    guard !changes.isEmpty else { return 0 }
    try kernel.sendBatch(NFTTransaction(changes, table: name, family: family).batch)
    generation? &+= 1
    return changes.reduce(0) { $0 + $1.differenceCount }
  }

  /// Returns whether another writer has changed any table since this table was read.
  public mutating func mayHaveDrifted() throws(Errno) -> Bool {
    try currentGeneration() != generation
  }

  public mutating func removeTable() throws(Errno) {
    if try findTable() != nil { try commit([.deleteTable]) }
  }

  /// Returns the changes that repair the table, or nil if it must be recreated.
  private mutating func changesToRepairTable(
    toward layout: NFTTableLayout, _ elements: [String: [NFTElement]]
  ) throws(Errno) -> [NFTChange]? {
    guard let table = try findTable() else { return nil }
    var replies = [table]
    for request in NFTQuery.layoutRequests(of: name, family: family) {
      replies += try kernel.dump(request) { $0 }
    }
    let repairs: [NFTChange]?
    do {
      repairs = try NFTTableDump(of: name, family: family, from: replies).changes(toward: layout)
    } catch {
      throw .badMessage
    }
    guard var repairs else { return nil }
    for set in layout.sets where !set.isDynamic {
      let found = repairs.contains(.addSet(set)) ? [] : try readElements(set)
      repairs += NFTChange.diff(found, to: elements[set.name] ?? [], in: set.name)
    }
    return repairs
  }

  /// Reads the elements of a set, and ignores concurrent changes. The kernel marks a dump as
  /// interrupted after a write to any table, so a long dump would never succeed on a busy host. A
  /// write to this set changes the ruleset generation, so the next check detects it.
  private mutating func readElements(_ set: NFTSet) throws(Errno) -> [NFTElement] {
    let request = NFTQuery.elementsRequest(of: set.name, in: name, family: family)
    return Array(try kernel.dump(request, ignoringChanges: true, NFTElement.decodeAll).joined())
  }

  private mutating func findTable() throws(Errno) -> NetlinkMessage? {
    do {
      return try kernel.reply(to: NFTQuery.tableRequest(named: name, family: family))
    } catch .notFound {
      return nil
    }
  }

  private mutating func currentGeneration() throws(Errno) -> UInt32 {
    try kernel.reply(to: NFTQuery.generation, NFTQuery.generation(in:))
  }
}
