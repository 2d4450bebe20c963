/// The key space's ID of each watch stream. The dictionaries are never iterated, to keep effects
/// deterministic.
struct WatchStreams {
  private var ids: [RequestOrigin: UInt64] = [:]
  private var origins: [UInt64: RequestOrigin] = [:]
  private var nextID: UInt64 = 0

  func id(of origin: RequestOrigin) -> UInt64? { ids[origin] }

  func origin(of id: UInt64) -> RequestOrigin? { origins[id] }

  /// Returns the stream's ID, and allocates one for its first request.
  mutating func open(_ origin: RequestOrigin) -> UInt64 {
    if let id = ids[origin] { return id }
    let id = nextID
    nextID += 1
    (ids[origin], origins[id]) = (id, origin)
    return id
  }

  mutating func remove(_ origin: RequestOrigin) -> UInt64? {
    guard let id = ids.removeValue(forKey: origin) else { return nil }
    origins[id] = nil
    return id
  }
}
