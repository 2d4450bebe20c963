import Objects

extension [Collection] {
  /// Returns the collections of these kinds. If they include CRDs, custom objects are included too.
  static func of(_ kinds: [Kind]) -> [Collection] {
    kinds.map(Collection.objects)
      + (kinds.contains(.customResourceDefinition) ? [.customObjects] : [])
  }
}
