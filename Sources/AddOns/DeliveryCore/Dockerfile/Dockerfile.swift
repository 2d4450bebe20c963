/// A parsed Dockerfile. Variables are not expanded yet.
public struct Dockerfile: Sendable {
  /// The `ARG` instructions before the first stage.
  private(set) var globals: [Instruction] = []
  /// Each stage starts with its `FROM` instruction.
  private(set) var stages: [[Instruction]] = []

  public struct Failure: Error, Equatable, CustomStringConvertible {
    public let description: String

    public init(line: Int, _ message: String) { description = "Dockerfile:\(line): \(message)" }
  }

  private static let stagesMax = 200

  public init(_ text: String) throws(Failure) {
    // In UTF-16 and UTF-32, each ASCII character comes with a zero byte.
    guard !text.utf8.prefix(16).contains(0) else {
      throw Failure(line: 1, "the file is encoded as UTF-16 or UTF-32; save it as UTF-8")
    }
    for instruction in try Instruction.parseAll(in: text) {
      if instruction.verb == "FROM" { stages.append([]) }
      guard stages.count <= Self.stagesMax else {
        throw instruction.makeError("more than \(Self.stagesMax) stages")
      }
      if !stages.isEmpty {
        stages[stages.count - 1].append(instruction)
      } else {
        guard instruction.verb == "ARG" else {
          throw instruction.makeError("expected FROM or ARG first")
        }
        globals.append(instruction)
      }
    }
    if stages.isEmpty { throw Failure(line: 1, "there is no FROM instruction") }
  }

  public var lastStage: Int { stages.count - 1 }

  public func stageIndex(named name: String) -> Int? {
    if let index = Int(name), stages.indices.contains(index) { return index }
    let alias = ["as", name.lowercased()[...]]
    return stages.lastIndex {
      $0[0].text.lowercased().split(whereSeparator: \.isWhitespace).dropFirst() == alias[...]
    }
  }
}
