import Base

/// A change to a saved list whose entries have the form `NAME` or `NAME=VALUE`, such as the flags
/// of a component. The entries whose names it does not mention stay as they are.
public struct ListChange: Hashable, Sendable {
  /// The new entries. They replace all saved entries of the same name.
  public var added: [String]
  /// The names of the entries to remove.
  public var removed: [String]
  /// Whether all saved entries are removed.
  public var clears: Bool

  /// The flags that are repeated for each `KEY=VALUE`. The key is part of such an entry's name.
  private static let keyedFlags = ["--runtime-handler=", "--oidc-required-claim="]

  public init(added: [String] = [], removed: [String] = [], clears: Bool = false) {
    (self.added, self.removed, self.clears) = (added, removed, clears)
  }

  public var isEmpty: Bool { self == ListChange() }

  /// Returns the changed list. An entry that is set to its saved value keeps its position, so that
  /// repeating a command restarts nothing.
  public func applied(to saved: [String]) -> [String] {
    let kept = saved.filter { entry in !clears && !removed.contains { Self.has(entry, name: $0) } }
    let before = Dictionary(grouping: kept, by: Self.name)
    let after = Dictionary(grouping: added, by: Self.name)
    func isChanged(_ entry: String) -> Bool {
      after[Self.name(of: entry)].map { $0 != before[Self.name(of: entry)] } ?? false
    }
    return kept.filter { !isChanged($0) } + added.filter(isChanged)
  }

  /// Returns the first name in `removed` that no saved entry has.
  public func missingName(in saved: [String]) -> String? {
    removed.first { name in !saved.contains { Self.has($0, name: name) } }
  }

  private static func has(_ entry: String, name: String) -> Bool {
    (entry + "=").hasPrefix(bytes: name + "=")
  }

  private static func name(of entry: String) -> String {
    let count = keyedFlags.contains { entry.hasPrefix(bytes: $0) } ? 2 : 1
    return entry.split(byte: "=").prefix(count).joined(separator: "=")
  }
}
