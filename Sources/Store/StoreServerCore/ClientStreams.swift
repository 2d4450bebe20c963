/// The state of the clients' open streams. The dictionaries are never iterated, to keep effects
/// deterministic.
struct ClientStreams {
  struct KeepAlive {
    /// The number of renewals that have no response yet.
    var pending = 0
    var isHalfClosed = false
  }

  var keepAlives: [RequestOrigin: KeepAlive] = [:]
  /// The key space's ID of each watch stream.
  private(set) var watches: [RequestOrigin: UInt64] = [:]
  private var origins: [UInt64: RequestOrigin] = [:]
  private var nextWatchStream: UInt64 = 0

  /// Returns the watch stream's ID, and allocates one for its first request.
  mutating func watchStream(of origin: RequestOrigin) -> UInt64 {
    if let stream = watches[origin] { return stream }
    let stream = nextWatchStream
    nextWatchStream += 1
    watches[origin] = stream
    origins[stream] = origin
    return stream
  }

  mutating func removeWatchStream(of origin: RequestOrigin) -> UInt64? {
    guard let stream = watches.removeValue(forKey: origin) else { return nil }
    origins[stream] = nil
    return stream
  }

  func origin(ofWatchStream stream: UInt64) -> RequestOrigin? { origins[stream] }
}
