import Base
import JSON
import Linux

/// Serves the result of `keelson status`. All requests within a few seconds share one result.
actor StatusCommandReport {
  private let check: @Sendable () async throws -> Bytes
  private var latest: (result: Task<Bytes, any Error>, finished: Instant?)?

  private static let maxAge = Duration.seconds(3)

  init(check: @escaping @Sendable () async throws -> Bytes) { self.check = check }

  func json() async throws -> JSONValue {
    if let latest, latest.finished.map({ Machine.now() - $0 < Self.maxAge }) ?? true {
      return try JSONValue(parsing: await latest.result.value)
    }
    let result = Task { [check] in try await check() }
    latest = (result, nil)
    defer { latest = (result, Machine.now()) }
    return try JSONValue(parsing: await result.value)
  }
}
