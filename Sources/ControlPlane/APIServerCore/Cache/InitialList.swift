import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore

/// The view of an API server that starts. Other threads make objects of each page, while the store
/// makes the next one.
///
///     store --page--> ListedPage --another thread--> PageObjects --> view
///
/// Nobody sees the view before it is whole. A list that is begun anew fills another one.
struct InitialList: Sendable {
  private(set) var view = ClusterView(isFullyIndexed: false)
  private(set) var changes: [ObjectChange] = []
  private(set) var unreadable: [UnreadableKey] = []
  /// Pages are numbered on through all lists that a server begins, so that a late page of an
  /// earlier list is told from this one's.
  private var nextNumber: Int
  /// The first page whose objects are not in the view.
  private var nextExpectedPage: Int
  /// Objects that were made before those of an earlier page.
  private var outOfOrderPages: [Int: [StoredObject]] = [:]
  private var hasLastPage = false

  /// `earlier`: the list that was given up for this one.
  init(after earlier: InitialList?) {
    nextNumber = earlier?.nextNumber ?? 0
    nextExpectedPage = nextNumber
  }

  /// Every page has come, and its objects are in the view.
  var isComplete: Bool { hasLastPage && nextExpectedPage == nextNumber }

  mutating func page(
    _ values: [KeyValue], isLast: Bool, sharing subtrees: Guarded<SharedSubtrees>
  ) -> ListedPage {
    hasLastPage = isLast
    nextNumber += 1
    return ListedPage(number: nextNumber - 1, values: values, subtrees: subtrees)
  }

  mutating func add(_ page: PageObjects) {
    guard page.number >= nextExpectedPage else { return }
    outOfOrderPages[page.number] = page.objects
    unreadable += page.unreadable
    // In the order of the keys, in which the view takes them fastest.
    while let objects = outOfOrderPages.removeValue(forKey: nextExpectedPage) {
      nextExpectedPage += 1
      for object in objects {
        _ = view.put(object)
        changes.append(ObjectChange(revision: object.modRevision, old: nil, new: object))
      }
    }
  }
}

/// A page of an API server's first list, as the store gave it.
public struct ListedPage: Sendable {
  fileprivate let number: Int
  fileprivate let values: [KeyValue]
  fileprivate let subtrees: Guarded<SharedSubtrees>

  /// Checks each text's form and finds the object's uid, owners and node in it; the JSON is parsed
  /// at the first look. This is most of the work of an API server's start, and any thread may do
  /// it.
  public func objects() -> PageObjects {
    var objects: [StoredObject] = []
    var unreadable: [UnreadableKey] = []
    objects.reserveCapacity(values.count)
    for value in values {
      do throws(UndecodableObject) {
        objects.append(
          try StoredObject.decodingLazily(value, asText: WatchCache.kindsAsText, sharing: subtrees))
      } catch {
        unreadable.append(UnreadableKey(value, error))
      }
    }
    return PageObjects(number: number, objects: objects, unreadable: unreadable)
  }
}

/// The objects of a `ListedPage`.
public struct PageObjects: Sendable {
  fileprivate let number: Int
  fileprivate let objects: [StoredObject]
  fileprivate let unreadable: [UnreadableKey]
}
