public import Objects

extension MetaV1.ObjectMeta {
  /// The namespace, which a static pod's manifest may omit.
  public var namespaceOrDefault: String { namespace.isEmpty ? "default" : namespace }
}
