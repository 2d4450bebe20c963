import Base
import EventLoop
import HTTP
public import JSON
public import KubeClientCore
import Transport

extension APIClient {
  /// Returns all objects of a collection, which it reads in pages.
  public func list(_ path: String) async throws(APIFailure) -> [JSONValue] {
    let paged = path + (path.contains("?") ? "&" : "?") + "limit=500"
    var objects: [JSONValue] = []
    var target = paged
    while true {
      let answer = try await send("GET", target)
      let page = try JSONValue(answer: answer.body, status: Int(answer.status.rawValue))
      objects += page["items"]?.array ?? []
      guard let next = page["metadata"]?["continue"]?.string, !next.isEmpty else { return objects }
      // The token is Base64 for URLs.
      target = "\(paged)&continue=\(next)"
    }
  }

  /// Tells a collection's objects and then each change, until the stream is dropped, its task is
  /// cancelled, or `limit` has passed. A request that fails is told, and tried again.
  public func follow(_ path: String, for limit: Duration? = nil) -> AsyncStream<CollectionChange> {
    let (stream, continuation) = AsyncStream.makeStream(of: CollectionChange.self)
    let watch = LoopBound(on: loop) { [route, loop] in
      CollectionWatch(path, route: route, loop: loop, telling: continuation)
    }
    loop.submit { watch.value.start(for: limit) }
    continuation.onTermination = { [loop] _ in loop.submit { watch.value.stop() } }
    return stream
  }

  /// Watches a collection, and returns its objects as soon as they meet the condition.
  ///
  /// Returns nil after `limit`, or when the task is cancelled. Fails if the server refuses the
  /// request, or has never answered.
  public func wait(for path: String, within limit: Duration, until holds: ([JSONValue]) -> Bool)
    async throws(APIFailure) -> [JSONValue]?
  {
    var copy = CollectionCopy()
    var hasAnswered = false
    for await change in follow(path, for: limit) {
      if case .interrupted(let failure) = change {
        guard hasAnswered, !failure.isRefusal else { throw failure }
        continue
      }
      hasAnswered = true
      copy.apply(change)
      let objects = copy.objects
      if holds(objects) { return objects }
    }
    return nil
  }
}
