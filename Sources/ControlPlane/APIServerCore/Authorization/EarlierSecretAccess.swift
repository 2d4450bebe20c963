import Objects
import ReconcilerKit
import Registry

/// The permission for the earlier versions of a Secret. The roles `view`, `edit` and `admin` lack
/// it, so that changing or deleting a Secret ends access to its old value.
public enum EarlierSecretAccess {
  public static let verb = "read-history"
  /// A clause that tells a refused user what to request.
  public static let requirement =
    "the earlier values of a Secret require the verb \(verb) on secrets; see 'keelson help history'"

  /// Whether a list or a watch must not return earlier versions of its objects.
  static func isDenied(for scope: ListWatchScope, _ user: UserInfo?, _ serving: ServerContext)
    -> Bool
  {
    guard scope.kind == .secret, let user else { return false }
    let name = scope.singleKey?.name ?? ""
    return !serving.access.allows(
      user, AccessAttributes(verb, .secret, in: scope.namespace, name: name))
  }

  /// Returns the status that makes a client list the current objects instead.
  static func expired(_ revision: Int64) -> APIStatus {
    APIStatus(410, "Expired", "too old resource version: \(revision): \(requirement)")
  }

  /// Whether a watch that starts at the change `number` would send a replaced or deleted version.
  static func replaysEarlierVersion(from number: Int, _ scope: ListWatchScope, _ cache: WatchCache)
    -> Bool
  {
    (number..<cache.recentChanges.end).contains { number in
      let change = cache.recentChanges[number]
      guard scope.covers(change.key) else { return false }
      func isSelected(_ version: CachedObjectChange.Version?) -> Bool {
        guard let version else { return false }
        return scope.selector.isEverything || scope.selector.matches(change.key, version.attributes)
      }
      // The event for an object that is no longer selected has its last selected version.
      guard isSelected(change.new) else { return isSelected(change.old) }
      return cache.view[change.key]?.modRevision != change.revision
    }
  }
}
