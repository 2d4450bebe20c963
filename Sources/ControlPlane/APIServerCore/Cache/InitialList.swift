import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore

/// The initial list of an API server. Worker threads decode each page while the store produces the
/// next one.
///
///     store --page--> UndecodedListPage --another thread--> DecodedListPage --> view
///
/// The `ClusterView` is not visible until it is complete. A restarted list fills a new one.
struct InitialList: Sendable {
  private(set) var view = ClusterView(isFullyIndexed: false)
  private(set) var changes: [ObjectChange] = []
  private(set) var unreadable: [UnreadableKey] = []
  /// Page numbers continue across restarted lists, so that a late page of an earlier list can be
  /// recognized.
  private var nextNumber: Int
  /// The first page whose objects have not been inserted into `view` yet.
  private var nextExpectedPage: Int
  /// The pages that were decoded before an earlier page.
  private var outOfOrderPages: [Int: [StoredObject]] = [:]
  private var hasLastPage = false

  /// `earlier` is the abandoned list that this one replaces.
  init(after earlier: InitialList?) {
    nextNumber = earlier?.nextNumber ?? 0
    nextExpectedPage = nextNumber
  }

  var isComplete: Bool { hasLastPage && nextExpectedPage == nextNumber }

  mutating func makePage(
    _ values: [KeyValue], isLast: Bool, sharing subtrees: Guarded<SubtreeInterner>
  ) -> UndecodedListPage {
    hasLastPage = isLast
    nextNumber += 1
    return UndecodedListPage(number: nextNumber - 1, values: values, subtrees: subtrees)
  }

  mutating func add(_ page: DecodedListPage) {
    guard page.number >= nextExpectedPage else { return }
    outOfOrderPages[page.number] = page.objects
    unreadable += page.unreadable
    // `ClusterView` inserts objects fastest in key order.
    while let objects = outOfOrderPages.removeValue(forKey: nextExpectedPage) {
      nextExpectedPage += 1
      for object in objects {
        _ = view.put(object)
        changes.append(ObjectChange(revision: object.modRevision, old: nil, new: object))
      }
    }
  }
}

/// An undecoded page of an API server's initial list.
public struct UndecodedListPage: Sendable {
  fileprivate let number: Int
  fileprivate let values: [KeyValue]
  fileprivate let subtrees: Guarded<SubtreeInterner>

  /// Checks the syntax of each value and extracts the object's UID, owners and node. The JSON is
  /// fully parsed on first access. This is most of the work at startup, and any thread may do it.
  public func decodeObjects() -> DecodedListPage {
    var objects: [StoredObject] = []
    var unreadable: [UnreadableKey] = []
    objects.reserveCapacity(values.count)
    for value in values {
      do throws(UndecodableObjectError) {
        objects.append(
          try StoredObject.decodingLazily(value, asText: WatchCache.kindsAsText, sharing: subtrees))
      } catch {
        unreadable.append(UnreadableKey(value, error))
      }
    }
    return DecodedListPage(number: number, objects: objects, unreadable: unreadable)
  }
}

/// The objects of an `UndecodedListPage`.
public struct DecodedListPage: Sendable {
  fileprivate let number: Int
  fileprivate let objects: [StoredObject]
  fileprivate let unreadable: [UnreadableKey]
}
