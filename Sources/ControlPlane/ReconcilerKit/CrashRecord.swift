public import Base
import Objects

/// The reconciler and key that a process was working on when it crashed.
public struct CrashRecord: Equatable, Sendable {
  public let reconciler: String
  public let key: WorkKey
  public let revision: Int64

  /// Parses a description that `CrashContext.setCurrentWork(reconciler:key:revision:)` wrote.
  public init?(_ line: String) {
    guard let (name, rest) = line.removingPrefix("reconciler ")?.split(atFirst: " "),
      let (number, tail) = rest.removingPrefix("revision ")?.split(atFirst: " "),
      let revision = Int64(number), let text = tail.removingPrefix("key "),
      let key = text == WorkKey.everything.text
        ? WorkKey.everything : StoreKey(Bytes(text)).map(WorkKey.key)
    else { return nil }
    (reconciler, self.key, self.revision) = (String(name), key, revision)
  }
}

extension CrashContext {
  /// Describes the work without allocating, because it is called for each reader of each change.
  public func setCurrentWork(reconciler: String, key: Bytes, revision: Int64) {
    clear()
    append("reconciler")
    append(reconciler)
    append("revision")
    append(String(revision))
    append("key")
    append(utf8: key)
  }
}

extension WorkKey {
  /// The key as it appears in logs and events.
  public var text: String {
    switch self {
    case .key(let key): key.bytes.text
    case .everything: "*"
    }
  }
}
