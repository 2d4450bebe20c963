import EtcdAPI
import StoreClient

extension Store {
  /// A change of one key.
  public enum Change: Hashable, Sendable {
    case put(Entry)
    /// The entry has an empty value, and its `modRevision` is the revision of the deletion.
    case delete(Entry)
  }

  /// The changes of a prefix in revision order, without gaps or duplicates across reconnections.
  ///
  /// The sequence ends when its task is cancelled. It throws `compacted` if it has fallen behind
  /// the store's history.
  public struct Watch: AsyncSequence, Sendable {
    let store: Store
    let request: WatchCreateRequest

    public struct AsyncIterator: AsyncIteratorProtocol {
      /// Retained because deallocating the store would end the watch.
      fileprivate let store: Store
      fileprivate var batches: StoreWatch.AsyncIterator
      fileprivate var pending: ArraySlice<Event> = []

      public mutating func next() async throws(Store.Failure) -> Change? {
        while true {
          if let event = pending.popFirst() {
            guard let entry = event.kv.map(Entry.init) else { continue }
            return event.type == .delete ? .delete(entry) : .put(entry)
          }
          do {
            guard let batch = try await batches.next() else { return nil }
            pending = batch.events[...]
          } catch {
            throw Store.Failure(error)
          }
        }
      }
    }

    public func makeAsyncIterator() -> AsyncIterator {
      AsyncIterator(store: store, batches: store.client.watch(request).makeAsyncIterator())
    }
  }
}
