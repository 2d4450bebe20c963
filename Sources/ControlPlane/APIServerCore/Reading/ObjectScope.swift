import Base
import Objects
import ReconcilerKit

/// The objects that a list or a watch is about: a kind's, all or one namespace's, those selected.
struct ObjectScope: Equatable, Sendable {
  /// In the version that was asked for.
  let kind: Kind
  /// Nil for all namespaces, and for kinds without.
  let namespace: String?
  let selector: ObjectSelector

  /// A namespace that the path does not name may be named by the field selector.
  init(_ kind: Kind, namespace: String?, _ selector: ObjectSelector) {
    self.kind = kind
    let selected = kind.isNamespaced ? selector.fields.namespace : nil
    self.namespace = namespace ?? (selected?.isEmpty == true ? nil : selected)
    self.selector = selector
  }

  /// The one object that can match; nil where more can, or none is named fully.
  var singleKey: ObjectKey? {
    guard let name = selector.fields.name, !name.isEmpty,
      kind.isNamespaced == (namespace != nil)
    else { return nil }
    return ObjectKey(kind, namespace: namespace ?? "", name: name)
  }

  /// What all keys begin with.
  var prefix: String {
    namespace.map { "/registry/\(kind.directory)/\($0)/" } ?? "/registry/\(kind.directory)/"
  }

  /// Those of the view in the order of their keys, behind the key `prefix` + `last`: perhaps more
  /// than the selector selects.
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
      let node = selector.fields.required("spec.nodeName", of: kind)
    {
      found = view.pods(onNode: node)
    }
    if let labelled = labels.candidates(of: self), labelled.count < found.count { found = labelled }
    guard let last else { return found }
    return found[found.index(after: Bytes(prefix + last))...]
  }

  /// Whether a change of this object can be the scope's.
  func covers(_ key: ObjectKey) -> Bool {
    key.kind == kind && (namespace.map { $0 == key.namespace } ?? true)
  }
}
