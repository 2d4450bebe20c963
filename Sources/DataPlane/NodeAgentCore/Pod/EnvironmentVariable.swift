import Base

/// One variable of a process.
public struct EnvironmentVariable: Hashable, Sendable {
  public var name: String
  public var value: String

  public init(_ name: String, _ value: String) {
    self.name = name
    self.value = value
  }

  /// Reads `NAME=value`; nil where the text has no `=`.
  public init?(assignment: String) {
    guard let (name, value) = assignment.split(atFirst: "=") else { return nil }
    self.init(String(name), String(value))
  }
}

extension [EnvironmentVariable] {
  /// Each name once, at its first place and with its last value.
  public var deduplicated: [EnvironmentVariable] {
    var last = Dictionary(map { (ExactString($0.name), $0) }) { _, later in later }
    return compactMap { last.removeValue(forKey: ExactString($0.name)) }
  }
}
