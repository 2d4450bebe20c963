import Base

/// The file and line of a row in a recorded table.
struct RowLocation: Hashable, Sendable {
  /// The path, relative to `Fixtures/registry`.
  let file: String
  /// The line number, starting at 1.
  let line: Int

  /// The rows that replays have compared. A test that counts rows sets it.
  @TaskLocal static var compared: Guarded<Set<RowLocation>>?

  /// Records that a response is being compared with the entire row.
  func markCompared() { Self.compared?.withLock { _ = $0.insert(self) } }
}
