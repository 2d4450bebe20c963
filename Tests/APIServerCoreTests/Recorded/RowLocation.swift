import Base

/// The line on which a row of a recorded table stands.
struct RowLocation: Hashable, Sendable {
  /// The path begins at `Fixtures/registry`.
  let file: String
  /// Lines count from 1.
  let line: Int

  /// A test that counts rows sets this, and finds here the rows that its replays have compared.
  @TaskLocal static var compared: Guarded<Set<RowLocation>>?

  /// Notes that an answer is being held against all that the row says.
  func markCompared() { Self.compared?.with { _ = $0.insert(self) } }
}
