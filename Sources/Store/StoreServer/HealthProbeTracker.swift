import Base
import EtcdAPI
import HTTP
import KVStore
import Protobuf
import StoreServerCore
import Transport

/// Tracks the health probes that are waiting for their reads.
///
/// The reads are sent to the `StoreMember` like a client's, with a reserved connection ID.
struct HealthProbeTracker {
  enum Requester {
    /// An HTTP request. `cors` is added to its response, and `type` is its metric label.
    case http(HTTPStreamID, cors: HeaderFields, type: String)
    /// A call of `grpc.health.v1.Health/Check`.
    case call(HTTPStreamID)
    /// All calls of `grpc.health.v1.Health/Watch`.
    case watches
  }

  struct Probe {
    let requester: Requester
    let request: HealthRequest
    var serializable = EtcdStatus.ok
    var linearizable = EtcdStatus.ok
    var pendingReads: Int
  }

  /// The reserved connection ID of probes. Client connections are numbered from 1.
  static let connection = UInt64.max
  /// The server's own identity, which may read any key. A probe never returns the data.
  static let identity = ClientIdentity.store

  private var probes: [UInt32: Probe] = [:]
  /// The pending reads, by stream ID.
  private var reads: [UInt32: (probe: UInt32, read: HealthRequest.RequiredRead)] = [:]
  private var nextID: UInt32 = 1

  /// Begins a probe, and returns its number and the Range requests that it needs. If the member is
  /// stalled, the linearizable check fails immediately, because its read could block until timeout.
  mutating func beginProbe(
    _ requester: Requester, _ request: HealthRequest, isStalled: Bool
  ) -> (number: UInt32, requests: [(RequestOrigin, Bytes)]) {
    let number = allocateID()
    let requiredReads = request.reads.filter { !isStalled || $0 == .serializable }
    probes[number] = Probe(
      requester: requester, request: request, pendingReads: requiredReads.count)
    let requests = requiredReads.map { read in
      let stream = allocateID()
      reads[stream] = (number, read)
      let range = RangeRequest(
        key: "health", limit: 1, serializable: read == .serializable, keysOnly: true)
      return (RequestOrigin(connection: Self.connection, stream: stream), range.encoded)
    }
    return (number, requests)
  }

  /// Records the result of a read. Returns the probe's number once all its reads have completed.
  mutating func completeRead(_ origin: RequestOrigin, _ status: EtcdStatus) -> UInt32? {
    guard let (number, read) = reads.removeValue(forKey: origin.stream),
      var probe = probes[number]
    else { return nil }
    switch read {
    case .serializable: probe.serializable = status
    case .linearizable: probe.linearizable = status
    }
    probe.pendingReads -= 1
    probes[number] = probe
    return probe.pendingReads == 0 ? number : nil
  }

  mutating func removeProbe(_ number: UInt32) -> Probe? {
    probes.removeValue(forKey: number)
  }

  private mutating func allocateID() -> UInt32 {
    defer { nextID = nextID &+ 1 }
    return nextID
  }
}
