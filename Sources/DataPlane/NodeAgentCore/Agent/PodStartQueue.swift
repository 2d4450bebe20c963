import Base

/// Limits how many new pods start concurrently, in order of arrival.
///
/// A start is CPU-bound. If all pods shared the CPUs, all would become ready as late as the last
/// one. With a queue, half of them are ready in half that time.
struct PodStartQueue: Sendable {
  private let slotsMax: Int
  private var waiting: [String] = []
  /// The deadline of each pod that holds a slot.
  private var slots: [String: Instant] = [:]

  /// The maximum time for which a pod holds a slot. A start that takes longer is waiting for
  /// something other than the CPU, such as a CNI plugin.
  static let slotTimeout = Duration.milliseconds(250)

  init(slotsMax: Int) {
    self.slotsMax = slotsMax
  }

  /// When `startNextPod` lets another pod start, unless a slot is freed earlier.
  var nextDue: Instant? { waiting.isEmpty ? nil : slots.values.min() }

  func isWaiting(_ uid: String) -> Bool { waiting.contains(uid) }

  mutating func add(_ uid: String, now: Instant) {
    guard slots[uid] == nil, !isWaiting(uid) else { return }
    if waiting.isEmpty, slots.count < slotsMax {
      slots[uid] = now + Self.slotTimeout
    } else {
      waiting.append(uid)
    }
  }

  mutating func remove(_ uid: String) {
    if slots.removeValue(forKey: uid) == nil { waiting.removeAll { $0 == uid } }
  }

  /// Frees the expired slots, and returns the next pod if it gets a slot.
  mutating func startNextPod(now: Instant) -> String? {
    guard let next = waiting.first else { return nil }
    slots = slots.filter { $0.value > now }
    guard slots.count < slotsMax else { return nil }
    waiting.removeFirst()
    slots[next] = now + Self.slotTimeout
    return next
  }
}
