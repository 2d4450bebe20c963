import Objects

extension [Collection] {
  /// Returns the collections of these kinds. Where they include the definitions, the custom objects
  /// are among them.
  static func of(_ kinds: [Kind]) -> [Collection] {
    kinds.map(Collection.objects)
      + (kinds.contains(.customResourceDefinition) ? [.customObjects] : [])
  }
}
