import Base
import EventLoop
import HTTP
import KubeClientCore
import Linux
import Transport

/// Makes the requests of a `CollectionFollower`, on the loop's thread.
final class CollectionWatch {
  private var follower: CollectionFollower
  private let route: APIRoute
  private let loop: EventLoop
  private let output: AsyncStream<CollectionChange>.Continuation
  private var random = PRNG(seed: Machine.randomWord())
  private var stream: HTTPConnection?
  /// This ends a request that takes too long, or the pause before the next one.
  private var timer: LoopTimer?
  private var deadline: LoopTimer?

  private static let patience = Duration.seconds(15)

  init(
    _ path: String, route: APIRoute, loop: EventLoop,
    telling output: AsyncStream<CollectionChange>.Continuation
  ) {
    follower = CollectionFollower(path: path)
    self.route = route
    self.loop = loop
    self.output = output
  }

  func start(for limit: Duration?) {
    deadline = limit.map { loop.schedule(after: $0) { [output] in output.finish() } }
    request()
  }

  func stop() {
    hangUp()
    if let deadline = deadline.take() { loop.cancel(deadline) }
  }

  private func request() {
    let longest = Duration.seconds(CollectionFollower.watchSeconds) + Self.patience
    timer = loop.schedule(after: longest) { [self] in take(.failed(.timedOut)) }
    stream = route.stream(follower.target, headTimeout: Self.patience, handler: take)
  }

  private func take(_ event: HTTPStreamEvent) {
    var changes: [CollectionChange] = []
    do throws(APIFailure) {
      switch event {
      case .head(let status, _): follower.begin(status: Int(status.rawValue))
      case .body(let bytes): try follower.receive(bytes, into: &changes)
      case .failed(let error): throw route.failure(error)
      case .end:
        try follower.end(into: &changes)
        // Only a list is followed at once: a server that stops ends every watch as it comes.
        request(after: changes.isEmpty ? Backoff.ofCalls.first : .zero)
      }
    } catch {
      follower.fail(error, into: &changes)
      request(after: Backoff.ofCalls.delay(afterFailures: follower.failures, random: &random))
    }
    for change in changes { output.yield(change) }
  }

  private func request(after pause: Duration) {
    hangUp()
    timer = loop.schedule(after: pause) { [self] in request() }
  }

  private func hangUp() {
    stream.take()?.cancel()
    if let timer = timer.take() { loop.cancel(timer) }
  }
}
