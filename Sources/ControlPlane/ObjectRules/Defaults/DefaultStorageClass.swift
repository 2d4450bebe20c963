import Base
import Objects
public import ReconcilerKit

/// The StorageClass of claims that do not specify one.
public enum DefaultStorageClass {
  /// The class that every cluster has. k3s uses the same name.
  public static let builtIn = "local-path"
  public static let builtInProvisioner = "keelson.dev/local"
  public static let annotation = "storageclass.kubernetes.io/is-default-class"
  private static let olderAnnotation = "storageclass.beta.kubernetes.io/is-default-class"

  /// Returns the newest of the classes that are marked as the default. Unlike in Kubernetes
  /// the built-in class comes last, whatever its age.
  public static func name(in view: ClusterView) -> String? {
    let marked = view.objects(.storageClass).map(\.meta).filter {
      $0.annotations[annotation] == "true" || $0.annotations[olderAnnotation] == "true"
    }
    func rank(_ meta: ObjectMeta) -> Int64 {
      meta.name == builtIn ? .min : meta.creationTime?.milliseconds ?? 0
    }
    // Ties in creation time are broken by name.
    return marked.min { rank($0) > rank($1) }?.name
  }
}
