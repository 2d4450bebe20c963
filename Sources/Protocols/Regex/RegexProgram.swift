/// A pattern compiled to automaton instructions (Thompson, "Regular Expression Search Algorithm",
/// 1968). Execution starts at the first instruction and matches when it runs past the last.
struct RegexProgram: Sendable {
  enum Instruction: Sendable {
    case consume(CharacterClass)
    case check(Assertion)
    case jump(Int)
    /// Both branches are followed, and a match through the first has priority.
    case fork(Int, Int)
    /// Records the current offset. Slot 2n is the start of group n, and slot 2n+1 is its end.
    case save(slot: Int)
  }

  private(set) var instructions: [Instruction] = []

  private static let sizeMax = 100_000

  private struct TooLargeError: Error {}

  init(_ expression: RegexExpression, of text: String) throws(PatternError) {
    do throws(TooLargeError) { try compile(expression) } catch {
      throw PatternError(kind: .size, part: text)
    }
  }

  var isAnchored: Bool {
    if case .check(.textStart) = instructions.first { true } else { false }
  }

  private var end: Int { instructions.count }

  private mutating func compile(_ expression: RegexExpression) throws(TooLargeError) {
    switch expression {
    case .character(let set): instructions.append(.consume(set))
    case .assertion(let assertion): instructions.append(.check(assertion))
    case .sequence(let parts):
      // An empty sequence still emits an instruction, so that the size limit bounds the work of
      // repeating it.
      if parts.isEmpty { instructions.append(.jump(end + 1)) }
      for part in parts { try compile(part) }
    case .choice(let options):
      var exits: [Int] = []
      for option in options.dropLast() {
        let fork = appendPlaceholder()
        try compile(option)
        exits.append(appendPlaceholder())
        instructions[fork] = .fork(fork + 1, end)
      }
      try compile(options[options.count - 1])
      for exit in exits { instructions[exit] = .jump(end) }
    case .repetition(let body, let minCount, let maxCount, let isLazy):
      try compileRepetition(body, minCount: minCount, maxCount: maxCount, isLazy: isLazy)
    case .capture(let body, let group):
      instructions.append(.save(slot: 2 * group))
      try compile(body)
      instructions.append(.save(slot: 2 * group + 1))
    }
    guard end <= Self.sizeMax else { throw TooLargeError() }
  }

  private mutating func compileRepetition(
    _ body: RegexExpression, minCount: Int, maxCount: Int?, isLazy: Bool
  ) throws(TooLargeError) {
    func makeFork(again: Int, done: Int) -> Instruction {
      isLazy ? .fork(done, again) : .fork(again, done)
    }
    for _ in 0..<(maxCount == nil ? max(0, minCount - 1) : minCount) { try compile(body) }
    var optional: [Int] = []
    if let maxCount {
      if maxCount == 0 { instructions.append(.jump(end + 1)) }
      for _ in minCount..<maxCount {
        optional.append(appendPlaceholder())
        try compile(body)
      }
    } else {
      if minCount == 0 { optional.append(appendPlaceholder()) }
      let start = end
      try compile(body)
      // As in RE2, `x*` is compiled as `(x+)?` if x can be empty, which preserves match priority.
      let loops = minCount == 0 && !body.mayBeEmpty
      instructions.append(loops ? .jump(start - 1) : makeFork(again: start, done: end + 1))
    }
    for forkIndex in optional {
      instructions[forkIndex] = makeFork(again: forkIndex + 1, done: end)
    }
  }

  /// Appends a placeholder for an instruction whose target is not known yet, and returns its index.
  private mutating func appendPlaceholder() -> Int {
    instructions.append(.jump(0))
    return end - 1
  }
}
