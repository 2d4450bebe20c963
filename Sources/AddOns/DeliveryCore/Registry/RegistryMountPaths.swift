/// The mount paths of the volumes in the registry's container.
public enum RegistryMountPaths {
  /// The mount path of the PersistentVolumeClaim that holds the images.
  public static let storage = "/var/lib/registry"
  /// The host directory with `serving.crt`, `serving.key` and `ca.crt`.
  public static let certificates = "/etc/registry/tls"
  public static let secret = "/etc/registry/secret"
  public static let password = secret + "/password"
  /// An in-memory directory for the servers' configurations and htpasswd's temporary file.
  public static let scratch = "/tmp"
  public static let passwordHash = scratch + "/htpasswd"
}
