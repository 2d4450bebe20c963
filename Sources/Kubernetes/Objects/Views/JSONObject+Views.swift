public import JSON

extension JSONObject {
  /// The object as a view that writes through: `json[as: CoreV1.Pod.self].spec.nodeName = name`.
  public subscript<View: ObjectView>(as _: View.Type) -> View {
    get { View(self) }
    set { self = newValue.json }
  }

  public var metadata: MetaV1.ObjectMeta {
    get { AnyKind.Object(self).metadata }
    set { self[object: "metadata"] = newValue.json }
  }
}

extension ObjectView {
  /// Modifies each element of a list. The list is written only if an element has changed, so a
  /// missing list stays missing.
  public mutating func editEach<Element: ObjectView>(
    of list: WritableKeyPath<Self, [Element]>, _ body: (inout Element) -> Void
  ) {
    let original = self[keyPath: list]
    var edited = original
    for index in edited.indices { body(&edited[index]) }
    if edited != original { self[keyPath: list] = edited }
  }
}
