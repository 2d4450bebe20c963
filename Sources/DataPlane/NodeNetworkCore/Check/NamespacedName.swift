/// The name of a pod or of a Service.
public struct NamespacedName: Hashable, Sendable {
  public let namespace: String
  public let name: String

  public init(namespace: String, name: String) {
    self.namespace = namespace
    self.name = name
  }
}
