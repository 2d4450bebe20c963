import Base
import Objects
import ReconcilerKit

/// The objects that a list or a watch covers: a kind, an optional namespace, and a selector.
struct ListWatchScope: Equatable, Sendable {
  /// The kind, in the requested version.
  let kind: Kind
  /// Nil for all namespaces, and for cluster-scoped kinds.
  let namespace: String?
  let selector: ObjectSelector

  /// If the path has no namespace, the field selector may supply one.
  init(_ kind: Kind, namespace: String?, _ selector: ObjectSelector) {
    self.kind = kind
    let selected = kind.isNamespaced ? selector.fields.namespace : nil
    self.namespace = namespace ?? (selected?.isEmpty == true ? nil : selected)
    self.selector = selector
  }

  /// The key of the only object that can match, or nil if the scope does not identify one.
  var singleKey: ObjectKey? {
    guard let name = selector.fields.name, !name.isEmpty,
      kind.isNamespaced == (namespace != nil)
    else { return nil }
    return ObjectKey(kind, namespace: namespace ?? "", name: name)
  }

  /// The common prefix of all keys.
  var prefix: String {
    namespace.map { "/registry/\(kind.directory)/\($0)/" } ?? "/registry/\(kind.directory)/"
  }

  /// Returns the cached objects after the key `prefix` + `last`, in key order. They may include
  /// objects that the selector does not match.
  func candidates(
    in view: ClusterView, _ labels: ObjectLabelIndex = ObjectLabelIndex(), after last: String? = nil
  ) -> ArraySlice<StoredObject> {
    if let singleKey {
      guard let object = view[singleKey], last.map({ singleKey.name > $0 }) ?? true else {
        return []
      }
      return [object]
    }
    var found = view.objects(kind, in: namespace)
    if kind == .pod, namespace == nil,
      let node = selector.fields.requiredValue("spec.nodeName", of: kind)
    {
      found = view.pods(onNode: node)
    }
    if let labelled = labels.candidates(of: self), labelled.count < found.count { found = labelled }
    guard let last else { return found }
    return found[found.index(after: Bytes(prefix + last))...]
  }

  func covers(_ key: ObjectKey) -> Bool {
    key.kind == kind && (namespace.map { $0 == key.namespace } ?? true)
  }
}
