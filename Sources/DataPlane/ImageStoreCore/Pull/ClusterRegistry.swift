public import Base

/// The name and address of the cluster's built-in registry.
public enum ClusterRegistry {
  /// The registry host in image names. Pods resolve it like any other Service name.
  public static let name = "registry.keelson-registry.svc"
  /// The port from which nodes pull. It authenticates with a cluster certificate instead of a
  /// password.
  public static let pullPort: UInt16 = 5001

  /// Returns the Service's IP address. It is fixed, because hosts cannot resolve Service names.
  public static func address(in serviceRange: IPv4Range) -> String {
    IPv4Address(bits: serviceRange.first.bits + 11).description
  }

  /// Returns an image's name in the cluster's registry: `app:1` becomes `NAME/app:1`. Throws if the
  /// image has no tag, or names another registry, which may be where the user meant to push.
  public static func qualifiedName(for image: ImageReference) throws(ImageError) -> ImageReference {
    guard case .tag(let tag) = image.version,
      [name, ImageReference.dockerHub].contains(image.registry)
    else {
      throw .invalidName(
        image.description,
        reason: "the last argument must be a name and tag in the cluster's registry, such as app:1")
    }
    let implied = image.registry != name && image.path.hasPrefix("library/") ? "library/" : ""
    return try ImageReference("\(name)/\(image.path.dropFirst(implied.count)):\(tag)")
  }
}
