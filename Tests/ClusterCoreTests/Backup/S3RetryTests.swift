import Base
import HTTP
import Testing

@testable import ClusterCore

@Suite struct `Retries of S3 requests` {
  /// Sends a request whose attempts fail with `failure` until that is nil. Returns the number of
  /// attempts, the total delay and the final error.
  private func send(_ method: String = "GET", failure: (Int) -> S3Failure?) throws -> (
    attempts: Int, delay: Duration, error: S3Failure?
  ) {
    let request = S3Request(method, try #require(S3Location("s3://bucket/key")))
    var task = HostTask(request.send(to: "endpoint"), state: JobTestHost.emptyState)
    var (attempts, delay) = (0, Duration.zero)
    do {
      while let effect = try task.nextEffect() {
        if case .sleep(let time) = effect {
          delay += time
          task.state.clock = ClockReading(
            instant: JobTestHost.start.instant + delay, wall: JobTestHost.start.wall)
        }
        guard case .data(.sendToS3) = effect else { continue }
        attempts += 1
        if let error = failure(attempts) { try task.fail(error) }
      }
    } catch let error as S3Failure {
      return (attempts, delay, error)
    }
    return (attempts, delay, nil)
  }

  private func response(_ status: UInt16, _ code: String, _ fields: HeaderFields = [:])
    -> S3Failure?
  {
    S3Failure(
      status: StatusCode(rawValue: status), fields: fields,
      body: Bytes("<Error><Code>\(code)</Code><Message>for KEY</Message></Error>"),
      settings: .init(endpoint: "", region: "r", accessKeyID: "KEY", secretAccessKey: ""),
      now: WallTime(milliseconds: 0))
  }

  @Test func `temporary failures are retried until nothing has arrived for five minutes`() throws {
    var failure = try #require(response(200, "InternalError"))
    #expect((.seconds(300)...Duration.seconds(308)).contains(try send { _ in failure }.delay))
    failure.hasResponded = false
    #expect(try send { _ in failure }.attempts == 5)
    failure.hasProgressed = true
    #expect(try send { $0 < 2000 ? failure : nil }.error == nil)
  }

  @Test func `the response decides whether and when a request is repeated`() throws {
    let denied = try send { _ in response(403, "AccessDenied") }
    #expect(
      denied.attempts == 1 && denied.error?.message == "HTTP 403 AccessDenied: for ACCESS_KEY_ID")
    #expect(
      try send { $0 == 1 ? response(503, "", ["retry-after": "20"]) : nil }.delay == .seconds(20))
    #expect(try send { _ in response(503, "", ["retry-after": "301"]) }.attempts == 1)
    #expect(try send("POST") { _ in response(404, "NoSuchUpload") }.error == nil)
    #expect(try send("PUT") { _ in response(404, "NoSuchUpload") }.error != nil)
  }
}
