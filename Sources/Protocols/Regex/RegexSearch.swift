import Base

/// Runs a program over a text on all paths in parallel, so that no character is read twice (Cox,
/// "Regular Expression Matching: the Virtual Machine Approach", 2009).
struct RegexSearch<Captures: CaptureStorage> {
  private let program: RegexProgram
  private let text: Bytes
  /// For each instruction, the value of `round` at its last visit. `round` advances with each text
  /// position, and a second visit at the same position is redundant.
  private var lastVisitedRound: [Int]
  private var round = 0
  private var pending: [Thread] = []
  /// The number of instructions that may still be visited. The search aborts when it is negative.
  var budget = Int.max

  typealias Match = (range: Range<Int>, captures: Captures)

  /// One path through the program, which is waiting for a character or has matched.
  private struct Thread {
    let instruction: Int
    let start: Int
    var captures = Captures()

    func moved(to instruction: Int) -> Thread {
      Thread(instruction: instruction, start: start, captures: captures)
    }
  }

  init(_ program: RegexProgram, in text: Bytes) {
    self.program = program
    self.text = text
    lastVisitedRound = Array(repeating: -1, count: program.instructions.count + 1)
  }

  /// Returns the first non-overlapping matches, omitting an empty match directly after another
  /// match.
  mutating func findAll(limit: Int) -> [Match] {
    var found: [Match] = []
    var start = 0
    while found.count < limit, start <= text.count,
      let match = find(from: start, acceptsAnyMatch: false)
    {
      let range = match.range
      if !range.isEmpty || found.last?.range.upperBound != range.lowerBound { found.append(match) }
      start =
        range.upperBound + (range.isEmpty ? max(1, text.scalar(at: range.upperBound).length) : 0)
    }
    return found
  }

  /// Returns the leftmost match at or after an offset. With `acceptsAnyMatch`, it stops as soon as
  /// any thread matches, even if that is not the preferred match.
  mutating func find(from first: Int, acceptsAnyMatch: Bool) -> Match? {
    var threads: [Thread] = []
    var following: [Thread] = []
    var match: Match?
    var offset = first
    round += 1
    while true {
      let canStart = match == nil && (offset == 0 || !program.isAnchored)
      if canStart {
        followEmptyTransitions(Thread(instruction: 0, start: offset), at: offset, into: &threads)
      }
      guard budget >= 0, !threads.isEmpty || canStart else { return match }
      let (scalar, length) = text.scalar(at: offset)
      round += 1
      for thread in threads {
        guard thread.instruction < program.instructions.count else {
          match = (thread.start..<offset, thread.captures)
          // The remaining threads have lower priority.
          break
        }
        if length > 0, case .consume(let set) = program.instructions[thread.instruction],
          set.contains(scalar)
        {
          followEmptyTransitions(
            thread.moved(to: thread.instruction + 1), at: offset + length, into: &following)
        }
      }
      if length == 0 || (acceptsAnyMatch && match != nil) { return match }
      swap(&threads, &following)
      following.removeAll(keepingCapacity: true)
      offset += length
    }
  }

  /// Advances a thread as far as possible without consuming a character, and appends the resulting
  /// threads in priority order.
  private mutating func followEmptyTransitions(
    _ thread: Thread, at offset: Int, into threads: inout [Thread]
  ) {
    pending.append(thread)
    while var thread = pending.popLast() {
      let index = thread.instruction
      budget -= 1
      guard lastVisitedRound[index] != round else { continue }
      lastVisitedRound[index] = round
      switch index < program.instructions.count ? program.instructions[index] : nil {
      case nil, .consume: threads.append(thread)
      case .jump(let target): pending.append(thread.moved(to: target))
      case .fork(let first, let second):
        pending.append(thread.moved(to: second))
        pending.append(thread.moved(to: first))
      case .save(let slot):
        thread.captures.save(offset, in: slot)
        pending.append(thread.moved(to: index + 1))
      case .check(let assertion):
        let before = offset > 0 ? text[offset - 1] : nil
        if assertion.holds(between: before, and: offset < text.count ? text[offset] : nil) {
          pending.append(thread.moved(to: index + 1))
        }
      }
    }
  }
}

/// Storage for the capture group offsets that a search thread has recorded.
protocol CaptureStorage {
  init()
  mutating func save(_ offset: Int, in slot: Int)
}

/// Stores nothing, so that a search without captures has no overhead.
struct NoCaptures: CaptureStorage {
  func save(_ offset: Int, in slot: Int) {}
}

extension Bytes {
  /// Decodes the UTF-8 scalar at an offset. The length is 0 at the end, and 1 for an invalid byte.
  func scalar(at offset: Int) -> (value: UInt32, length: Int) {
    guard offset < count else { return (0, 0) }
    guard self[offset] >= 0x80 else { return (UInt32(self[offset]), 1) }
    var parser = Unicode.UTF8.ForwardParser()
    var bytes = (offset..<Swift.min(offset + 4, count)).lazy.map { self[$0] }.makeIterator()
    guard case .valid(let encoded) = parser.parseScalar(from: &bytes) else { return (0xFFFD, 1) }
    return (Unicode.UTF8.decode(encoded).value, encoded.count)
  }
}
