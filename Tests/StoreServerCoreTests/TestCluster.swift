import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft
import Testing
import WAL

@testable import StoreServerCore

/// One member with its disk, driven as the server drives it. Disk writes complete in later steps.
final class TestNode {
  var configuration: MemberConfiguration
  var disk = CrashDisk()
  var member: StoreMember?
  /// The applied mark, which survives the process but not a power loss.
  var mark: AppliedEntryMark?
  /// Submissions that the disk has not run yet.
  var submissions: [(operations: [DiskOperation], token: DiskRequestID)] = []
  var stopped: StopReason?
  var reports: [MemberNotification] = []
  /// The number of disk effects, for tests that the member is idle.
  var diskWrites = 0
  /// The last wake-up time that the member requested.
  var wake: Instant?
  /// Whether the disk completes no submissions.
  var isDiskStalled = false

  init(_ configuration: MemberConfiguration) {
    self.configuration = configuration
  }
}

/// The responses to a call, as a client sees them.
struct CallResponses {
  var messages: [Bytes] = []
  var end: EtcdStatus?

  func decoded<Message: ProtobufMessage>(_ type: Message.Type = Message.self) throws -> [Message] {
    try messages.map { try Message(decoding: $0) }
  }
}

/// Members with a shared clock and a network that loses frames only if a test partitions it.
final class TestCluster {
  var nodes: [NodeID: TestNode] = [:]
  var ids: [NodeID]
  var responses: [RequestOrigin: CallResponses] = [:]
  var passwordJobs: [PasswordJob] = []
  var instant = Instant(nanoseconds: 0)
  /// The members whose frames are lost.
  var partitioned: Set<NodeID> = []
  /// A checksum of all effects in order, for comparing runs.
  var trace = CRC32C()
  /// Called for every effect, with the member that emitted it.
  var onEffect: ((NodeID, MemberEffect) -> Void)?
  private var frames: [(from: NodeID, to: NodeID, bytes: Bytes)] = []
  private var nextStream: UInt32 = 1
  private let seed: UInt64
  private var starts: UInt64 = 0

  init(
    _ count: Int = 3, seed: UInt64 = 1, _ change: (inout MemberConfiguration) -> Void = { _ in }
  ) throws {
    self.seed = seed
    ids = (1...UInt64(count)).map { NodeID(0x1000 + $0) }
    let members = ids.map { id in
      MemberConfiguration.InitialMember(
        id: id, name: "m\(id)", peerURLs: ["http://127.0.0.1:\(id.value)"])
    }
    for id in ids {
      var configuration = MemberConfiguration(
        id: id, clusterID: 0xC1, initialMembers: members,
        clientURLs: ["http://127.0.0.1:\(id.value + 1)"],
        wal: WriteAheadLog.Configuration(segmentBytes: 1 << 18, batchBytesMax: 1 << 16))
      configuration.limits.batchBytesMax = 1 << 16
      configuration.limits.requestBytesMax = 1 << 17
      configuration.proposedTokenSecret = Bytes("secret of \(id)")
      change(&configuration)
      nodes[id] = TestNode(configuration)
    }
    for id in ids { try start(id) }
  }

  func node(_ id: NodeID) throws -> TestNode {
    try #require(nodes[id])
  }

  var time: ClockReading {
    ClockReading(
      instant: instant,
      wall: WallTime(milliseconds: 1_700_000_000_000 + instant.nanoseconds / 1_000_000))
  }

  func start(_ id: NodeID) throws {
    let node = try node(id)
    starts += 1
    node.stopped = nil
    node.reports = []
    node.member = try StoreMember.recover(
      node.configuration, disk: node.disk, time: time, seed: seed &* 1000 + starts,
      mark: node.mark)
  }

  /// Kills the member's process, which drops its pending disk submissions.
  func kill(_ id: NodeID) throws {
    let node = try node(id)
    node.member = nil
    node.submissions = []
    frames.removeAll { $0.from == id || $0.to == id }
    for other in ids where other != id { step(other, .disconnected(id)) }
  }

  /// Kills the member with a power loss, so unsynced data may be lost.
  func kill(_ id: NodeID, losingPower random: inout PRNG) throws {
    try kill(id)
    let node = try node(id)
    node.mark = nil
    node.disk.crash(&random)
  }

  func step(_ id: NodeID, _ event: MemberEvent) { step(id, [event]) }

  func step(_ id: NodeID, clients events: [ClientEvent]) { step(id, events.map { .client($0) }) }

  func step(_ id: NodeID, _ events: [MemberEvent]) {
    guard let node = nodes[id], node.member != nil, node.stopped == nil else { return }
    var effects: [MemberEffect] = []
    node.member?.step(events, at: time, into: &effects)
    for effect in effects {
      onEffect?(id, effect)
      perform(effect, of: id, node)
    }
  }

  private func perform(_ effect: MemberEffect, of id: NodeID, _ node: TestNode) {
    switch effect {
    case .disk(let operations, let token):
      node.diskWrites += 1
      node.submissions.append((operations, token))
      for operation in operations {
        if case .write(let file, let offset, let bytes) = operation {
          addToTrace(id.value, offset, bytes)
          addToTrace(id.value, 0, Bytes(file.text))
        }
      }
    case .send(let frame, let peer):
      let bytes = Bytes(joining: frame)
      addToTrace(id.value, peer.value, bytes)
      if !partitioned.contains(id), !partitioned.contains(peer) { frames.append((id, peer, bytes)) }
    case .mark(let mark): node.mark = mark
    case .reply(let batch): recordReplies(batch)
    case .password(let job): passwordJobs.append(job)
    case .peers(let peers): node.configuration.memberList = peers.memberList
    case .wake(let due): node.wake = due
    case .report(let report): node.reports.append(report)
    case .stop(let reason): node.stopped = reason
    }
  }

  private func addToTrace(_ first: UInt64, _ second: UInt64, _ bytes: Bytes) {
    var buffer = ByteBuffer()
    buffer.write(littleEndian: first)
    buffer.write(littleEndian: second)
    trace.update(buffer.take())
    trace.update(bytes)
  }

  private func recordReplies(_ batch: ReplyBatch) {
    let buffer = batch.buffer.bytes
    for item in batch.items {
      switch item {
      case .message(let origin, let range):
        responses[origin, default: CallResponses()].messages.append(buffer[range])
      case .response(let origin, let range):
        responses[origin, default: CallResponses()].messages.append(buffer[range])
        responses[origin]?.end = .ok
      case .longResponse(let origin, _): responses[origin] = CallResponses(messages: [Bytes()])
      case .part(let origin, let range):
        let parts = (responses[origin]?.messages ?? []) + [buffer[range]]
        responses[origin]?.messages = [Bytes(joining: parts)]
      case .end(let origin, let status):
        responses[origin, default: CallResponses()].end = status
      }
    }
  }

  /// Delivers frames, disk completions and wake-ups until none is pending, or for at most `rounds`
  /// rounds.
  func settle(rounds: Int = .max) {
    var isBusy = true
    var remaining = rounds
    while isBusy, remaining > 0 {
      isBusy = false
      remaining -= 1
      let sent = frames
      frames = []
      for frame in sent {
        isBusy = true
        step(frame.to, .received(frame.bytes, from: frame.from))
      }
      for id in ids {
        guard let node = nodes[id] else { continue }
        if !node.isDiskStalled, !node.submissions.isEmpty {
          isBusy = true
          let submission = node.submissions.removeFirst()
          do throws(DiskError) {
            try node.disk.perform(submission.operations)
            step(id, .diskCompleted(submission.token))
          } catch {
            step(id, .diskFailed(submission.token, error))
          }
        }
        if node.member?.hasBacklog == true {
          isBusy = true
          step(id, .resume)
        }
      }
      isBusy = isBusy || wakeLeaderWithQueuedWrites()
    }
  }

  /// Advances the time to the end of a group commit delay. Returns whether a member was in one.
  private func wakeLeaderWithQueuedWrites() -> Bool {
    for id in ids {
      guard let node = nodes[id], !node.isDiskStalled, node.member?.proposalQueue.isEmpty == false,
        let wake = node.wake, wake > instant
      else { continue }
      instant = wake
      step(id, .resume)
      return true
    }
    return false
  }

  /// Advances the time in ticks of 100 ms.
  func advance(_ duration: Duration, settling rounds: Int = .max) {
    for _ in 0..<duration.milliseconds / 100 {
      instant = instant + .milliseconds(100)
      for id in ids { step(id, .tick) }
      settle(rounds: rounds)
    }
  }

  /// Advances the time until the condition holds. Records an issue if it does not within 20 s.
  func advance(until condition: () -> Bool, _ expectation: Comment, settling rounds: Int = .max) {
    for _ in 0..<200 {
      if condition() { return }
      advance(.milliseconds(100), settling: rounds)
    }
    Issue.record("not within 20 s: \(expectation)")
  }

  func isReceivingSnapshot(_ id: NodeID) -> Bool {
    guard let node = nodes[id] else { return false }
    return node.member?.snapshots.manifest != nil
  }

  /// The segments of the newest durable checkpoint.
  func storedSegments(_ id: NodeID) throws -> [SegmentID] {
    let node = try node(id)
    let segments = node.member?.checkpoint.stored.segments
    return try #require(segments)
  }

  var leader: NodeID? {
    ids.first { nodes[$0]?.member?.stats.role == .leader }
  }

  func awaitLeader() throws -> NodeID {
    advance(until: { leader != nil }, "a leader")
    settle()
    return try #require(leader)
  }

  func stats(_ id: NodeID) throws -> MemberStats {
    let stats = nodes[id]?.member?.stats
    return try #require(stats)
  }

  // MARK: - Clients

  func newOrigin() -> RequestOrigin {
    nextStream += 2
    return RequestOrigin(connection: 1, stream: nextStream)
  }

  @discardableResult
  func send(
    _ id: NodeID, _ method: RPCMethod, _ message: some ProtobufMessage,
    on origin: RequestOrigin? = nil, as identity: ClientIdentity? = nil
  ) -> RequestOrigin {
    let origin = origin ?? newOrigin()
    step(id, .client(.request(origin, method, identity, body: message.encoded)))
    return origin
  }

  /// Sends a call and returns its response, without a tick.
  func call<Response: ProtobufMessage>(
    _ id: NodeID, _ method: RPCMethod, _ message: some ProtobufMessage,
    as identity: ClientIdentity? = nil, returning type: Response.Type = Response.self
  ) throws -> Response {
    let origin = send(id, method, message, as: identity)
    settle()
    let response = try #require(responses[origin], "\(method) has no answer")
    if let end = response.end, end != .ok { throw end }
    return try Response(decoding: try #require(response.messages.first))
  }

  func put(_ id: NodeID, _ key: Bytes, _ value: Bytes, lease: Int64 = 0) throws -> PutResponse {
    try call(id, .put, PutRequest(key: key, value: value, lease: lease))
  }

  func get(_ id: NodeID, _ key: Bytes, serializable: Bool = false) throws -> RangeResponse {
    var request = RangeRequest()
    request.key = key
    request.serializable = serializable
    return try call(id, .range, request)
  }

  func value(_ id: NodeID, _ key: Bytes) throws -> Bytes? {
    try get(id, key).kvs.first?.value
  }
}
