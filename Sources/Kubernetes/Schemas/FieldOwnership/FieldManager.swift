/// The identity of a writer, which owns the fields that it writes (meta/v1 ManagedFieldsEntry).
public struct FieldManager: Hashable, Sendable {
  /// The name, such as `kubectl-create` or `kube-controller-manager`, of at most 128 bytes.
  public var name: String
  public var operation: Operation
  /// The subresource, such as `status` or `scale`. Empty for the object itself.
  public var subresource: String
  /// The API version that the writer uses, such as `apps/v1`.
  public var apiVersion: String

  public enum Operation: String, Hashable, Sendable {
    case apply = "Apply"
    case update = "Update"
  }

  public init(name: String, operation: Operation, apiVersion: String, subresource: String = "") {
    self.name = name
    self.operation = operation
    self.apiVersion = apiVersion
    self.subresource = subresource
  }
}
