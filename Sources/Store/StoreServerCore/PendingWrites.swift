import Base
import EtcdAPI
import KVStore
import Raft

/// The writes of this member's clients that have no response yet, by request number.
///
/// Numbers are consecutive from a random start, so that a command from a previous process of this
/// member does not match a current write.
struct PendingWrites {
  enum Requester {
    case unary(RequestOrigin)
    /// One message on a LeaseKeepAlive stream.
    case keepAlive(RequestOrigin)
    case memberChange(RequestOrigin, MemberChange)
    /// A write that exceeded the quota. A NOSPACE alarm is proposed instead, and the write fails
    /// once the alarm is active.
    indirect case overQuota(Requester)
    /// A write for a call to the Lock or Election service.
    case lock(RequestOrigin)
    /// An Authenticate call that waits for the store to have a token secret.
    indirect case authenticate(RequestOrigin, AuthenticateRequest)
    /// A write by the member itself, without a client.
    case system
  }

  struct Write {
    let requester: Requester
    let deadline: Instant
    /// The command and the term in which it was proposed or forwarded. Nil while it is queued, or
    /// if a snapshot may contain its outcome.
    var sent: SentCommand?
  }

  struct SentCommand {
    let term: Term
    let command: KVCommand
  }

  /// The lowest pending number, or `nextNumber` if there is none.
  private(set) var first: UInt64
  private var slots = Deque<Write?>()
  private(set) var count = 0

  init(firstNumber: UInt64) {
    first = firstNumber
  }

  var nextNumber: UInt64 { first + UInt64(slots.count) }

  mutating func add(_ client: Requester, deadline: Instant) -> UInt64 {
    let number = nextNumber
    slots.append(Write(requester: client, deadline: deadline))
    count += 1
    return number
  }

  private func slotIndex(_ number: UInt64) -> Int? {
    guard number >= first, number - first < UInt64(slots.count) else { return nil }
    return Int(number - first)
  }

  func contains(_ number: UInt64) -> Bool {
    guard let position = slotIndex(number) else { return false }
    return slots[position] != nil
  }

  mutating func setSent(_ command: KVCommand, in term: Term) {
    guard let position = slotIndex(command.request) else { return }
    slots[position]?.sent = SentCommand(term: term, command: command)
  }

  /// Marks a command that the leader of `term` rejected as unsent, and returns it.
  mutating func takeRejectedCommand(_ number: UInt64, in term: Term) -> KVCommand? {
    guard let position = slotIndex(number), let sent = slots[position]?.sent, sent.term == term
    else { return nil }
    slots[position]?.sent = nil
    return sent.command
  }

  /// Marks the pending commands that were sent before `term` as unsent, and returns them oldest
  /// first.
  ///
  /// Call it when an entry of `term` is applied. Terms never decrease in the log (Raft §5.3), and a
  /// command is proposed only in the term in which it was sent, so these commands can never be
  /// committed.
  mutating func takeUnconfirmedCommands(before term: Term) -> [KVCommand] {
    var lost: [KVCommand] = []
    for position in 0..<slots.count {
      guard let sent = slots[position]?.sent, sent.term < term else { continue }
      lost.append(sent.command)
      slots[position]?.sent = nil
    }
    return lost
  }

  /// Prevents all sent commands from being resent, because an installed snapshot may contain them.
  mutating func disableResending() {
    for position in 0..<slots.count { slots[position]?.sent = nil }
  }

  mutating func remove(_ number: UInt64) -> Write? {
    guard let position = slotIndex(number), let write = slots[position].take() else { return nil }
    count -= 1
    while !slots.isEmpty, slots[0] == nil {
      _ = slots.popFirst()
      first += 1
    }
    return write
  }

  /// Removes the oldest write if its deadline has passed. Deadlines increase with the numbers.
  mutating func removeExpired(at instant: Instant) -> Write? {
    guard let write = slots.first ?? nil, write.deadline <= instant else { return nil }
    return remove(first)
  }
}
