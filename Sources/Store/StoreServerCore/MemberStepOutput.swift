import Base
import EtcdAPI
import Protobuf

/// The effects and responses of one call of `StoreMember.step`, in order.
struct MemberStepOutput {
  /// The responses, which are emitted together at the end of `StoreMember.step`.
  var reply = ReplyBatch()
  private(set) var isStopped = false
  private var effects: [MemberEffect] = []
  /// The number of effects that the caller's array had before `beginStep`.
  private var firstEffect = 0
  private var diskQueue = DiskQueue()

  var oldestSubmission: DiskRequestID? { diskQueue.oldest }

  /// Appends effects directly to the caller's array until `endStep`, to avoid an allocation.
  mutating func beginStep(with effects: inout [MemberEffect]) {
    swap(&effects, &self.effects)
    firstEffect = self.effects.count
  }

  mutating func endStep(into effects: inout [MemberEffect]) { swap(&effects, &self.effects) }

  /// Discards the effects since `beginStep`, as a crash at that point would, and stops the member.
  mutating func discardStep(stoppingFor reason: StopReason) {
    effects.removeSubrange(firstEffect...)
    isStopped = true
    emit(.stop(reason))
  }

  mutating func emit(_ effect: consuming MemberEffect) { effects.append(effect) }

  mutating func report(_ report: MemberNotification) { emit(.report(report)) }

  mutating func stop(_ reason: StopReason) {
    guard !isStopped else { return }
    isStopped = true
    emit(.stop(reason))
  }

  mutating func send(_ frame: PeerFrame, to peer: NodeID) {
    emit(.send([frame.encoded()], to: peer))
  }

  mutating func submit(_ operations: [DiskOperation], _ purpose: DiskQueue.SubmissionPurpose) {
    emit(.disk(operations, diskQueue.beginSubmission(purpose)))
  }

  mutating func completeSubmission(_ token: DiskRequestID) -> DiskQueue.SubmissionPurpose {
    diskQueue.completeSubmission(token)
  }

  /// Responds to a unary call with the bytes of the reply buffer after `start`.
  mutating func respond(to origin: RequestOrigin, from start: Int) {
    reply.items.append(.response(origin, bytes: start..<reply.buffer.count))
  }

  mutating func respond(to origin: RequestOrigin, with response: some ProtobufMessage) {
    let start = reply.buffer.count
    response.encode(into: &reply.buffer)
    respond(to: origin, from: start)
  }

  /// Sends a message on a stream, which stays open.
  mutating func sendStreamMessage(_ message: some ProtobufMessage, to origin: RequestOrigin) {
    let start = reply.buffer.count
    message.encode(into: &reply.buffer)
    reply.items.append(.message(origin, bytes: start..<reply.buffer.count))
  }

  mutating func endCall(_ origin: RequestOrigin, _ status: EtcdStatus) {
    reply.items.append(.end(origin, status))
  }

  mutating func flushReply() {
    guard !reply.isEmpty else { return }
    emit(.reply(reply))
    reply = reply.nextBatch
  }
}
