import Objects

/// One label on objects of one kind in one namespace: the key of the label and selector indexes.
struct LabelIndexKey: Hashable, Sendable {
  let kind: Kind
  let namespace: String
  let name: String
  let value: String

  init(_ name: String, _ value: String, on kind: Kind, in namespace: String) {
    (self.kind, self.namespace, self.name, self.value) = (kind, namespace, name, value)
  }
}
