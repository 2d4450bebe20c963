import Objects

extension [KeyCollection] {
  /// Returns the collections of these kinds. If they include CRDs, custom objects are included too.
  static func collections(_ kinds: [Kind]) -> [KeyCollection] {
    kinds.map(KeyCollection.objects)
      + (kinds.contains(.customResourceDefinition) ? [.customObjects] : [])
  }
}
