/// Keelson's version, as `keelson version` and every Node's `kubeletVersion` report it. The store
/// reports etcd's version to its clients.
///
/// `VersionSkew` decides which other versions can run in the same cluster.
public enum ProductVersion {
  public static let text = "0.2.0"
}
