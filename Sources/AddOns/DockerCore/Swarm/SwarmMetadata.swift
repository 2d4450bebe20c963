/// The labels and annotations by which Swarm's verbs find their objects again.
public enum SwarmMetadata {
  /// This namespace holds all secrets and configs, and the services that belong to no stack.
  public static let defaultNamespace = "swarm"
  /// This label is on the namespaces, workloads, pods, Services and policies of services.
  public static let managed = "swarm.keelson.dev/managed"
  /// This label is on secrets and configs.
  public static let original = "swarm.keelson.dev/original"
  /// This label is on the copies that pods mount, and names their original.
  public static let copyOf = "swarm.keelson.dev/copy-of"

  /// No task runs on a node with this label.
  static let drained = "swarm.keelson.dev/drained"
  /// The user gives a node this label to publish ports at a further address.
  static let meshAddress = "keelson.dev/mesh-address"
  /// This annotation holds what only Docker knows about an object, as JSON with a version.
  static let record = "swarm.keelson.dev/record"
  /// This annotation of a pod is a digest of its template.
  static let version = "swarm.keelson.dev/version"
  /// Docker gives this label to all parts of a stack.
  static let stack = "com.docker.stack.namespace"
}
