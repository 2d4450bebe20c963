public import EtcdAPI

/// The events of a range of keys, in order and without gaps across reconnections.
///
/// Only one iteration may run at a time, and the watch starts when the first element is requested.
/// The sequence ends when its task is cancelled. It throws `compacted`, `watchCanceled`, or a
/// status such as permission denied.
public struct StoreWatch: AsyncSequence, Sendable {
  public typealias Element = WatchBatch
  public typealias Failure = StoreError

  let subscription: Subscription<WatchBatch>
  let progress: @Sendable () -> Void

  public func makeAsyncIterator() -> SubscriptionIterator<WatchBatch> {
    SubscriptionIterator(subscription: subscription)
  }

  /// Requests a progress notification after all earlier events. The request is repeated if the
  /// connection ends first.
  public func requestProgress() { progress() }
}

/// The renewals of one lease: immediately, then every third of its TTL, across reconnections. The
/// sequence ends when its task is cancelled. It throws `leaseExpired` if the lease no longer exists
/// or was not renewed in time, `timedOut` if no member responds to the first renewal within the
/// request timeout, or a status such as permission denied.
public struct LeaseKeepAlive: AsyncSequence, Sendable {
  public typealias Element = LeaseKeepAliveResponse
  public typealias Failure = StoreError

  let subscription: Subscription<LeaseKeepAliveResponse>

  public func makeAsyncIterator() -> SubscriptionIterator<LeaseKeepAliveResponse> {
    SubscriptionIterator(subscription: subscription)
  }
}

/// Owns a `ResultQueue`, and cancels its producer when the last reader is released.
final class Subscription<Element: Sendable>: Sendable {
  let queue: ResultQueue<Element>

  init(_ inbox: ResultQueue<Element>) { self.queue = inbox }

  deinit { queue.cancel() }

  /// Returns the next element, or nil if the task is cancelled.
  func next() async throws(StoreError) -> Element? {
    do {
      return try await queue.next()
    } catch .cancelled {
      return nil
    }
  }
}

/// Reads a watch or the renewals of a lease.
public struct SubscriptionIterator<Element: Sendable>: AsyncIteratorProtocol {
  let subscription: Subscription<Element>

  public mutating func next() async throws(StoreError) -> Element? {
    try await subscription.next()
  }

  public mutating func next(isolation: isolated (any Actor)?) async throws(StoreError) -> Element? {
    try await subscription.next()
  }
}
