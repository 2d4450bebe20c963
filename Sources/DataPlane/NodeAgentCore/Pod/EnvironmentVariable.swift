import Base

public struct EnvironmentVariable: Hashable, Sendable {
  public var name: String
  public var value: String

  public init(_ name: String, _ value: String) {
    self.name = name
    self.value = value
  }

  /// Parses `NAME=value`. Returns nil if there is no `=`.
  public init?(assignment: String) {
    guard let (name, value) = assignment.split(atFirst: "=") else { return nil }
    self.init(String(name), String(value))
  }

  /// The variable as `NAME=value`.
  public var assignment: String { "\(name)=\(value)" }
}

extension [EnvironmentVariable] {
  /// The variables with each name only once, at its first position and with its last value.
  public var deduplicated: [EnvironmentVariable] {
    var last = Dictionary(map { (ByteComparedString($0.name), $0) }) { _, later in later }
    return compactMap { last.removeValue(forKey: ByteComparedString($0.name)) }
  }
}
