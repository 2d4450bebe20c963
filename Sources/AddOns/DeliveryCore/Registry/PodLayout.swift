/// The places at which the registry's container has its volumes.
public enum PodLayout {
  /// The claim, which holds the images.
  public static let storage = "/var/lib/registry"
  /// The host's folder with `serving.crt`, `serving.key` and `ca.crt`.
  public static let certificates = "/etc/registry/tls"
  /// The add-on's Secret.
  public static let secret = "/etc/registry/secret"
  public static let password = secret + "/password"
  /// A folder in memory, for the servers' configurations and htpasswd's temporary file.
  public static let scratch = "/tmp"
  /// The writer reads the hash of the password here.
  public static let passwordHash = scratch + "/htpasswd"
}
