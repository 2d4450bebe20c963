import Base
import Raft

/// The Raft messages that wait for a persist request to become durable.
struct MessagesAwaitingPersist {
  /// The maximum number of waiting messages. Further ones are dropped, which Raft tolerates, so
  /// that a hung disk cannot exhaust the memory.
  private static let countMax = 100_000

  private var messages = Deque<(sequence: PersistSequence, peer: NodeID, frame: [Bytes])>()
  private var lastRequested = PersistSequence.zero
  private var lastCompleted = PersistSequence.zero

  mutating func recordPersistRequested(_ sequence: PersistSequence) { lastRequested = sequence }

  /// Sends the frame once all persist requests so far are durable.
  mutating func send(_ frame: [Bytes], to peer: NodeID, into output: inout MemberStepOutput) {
    if lastRequested <= lastCompleted {
      output.emit(.send(frame, to: peer))
    } else if messages.count < Self.countMax {
      messages.append((lastRequested, peer, frame))
    }
  }

  mutating func handlePersistCompleted(
    _ sequence: PersistSequence, into output: inout MemberStepOutput
  ) {
    lastCompleted = sequence
    while let message = messages.first, message.sequence <= sequence {
      _ = messages.popFirst()
      output.emit(.send(message.frame, to: message.peer))
    }
  }
}
