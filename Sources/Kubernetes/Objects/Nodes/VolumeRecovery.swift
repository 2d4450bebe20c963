/// The names that the components share to recover a deleted local volume.
public enum VolumeRecovery {
  /// The annotation of a new claim that names the deleted volume whose data it is to get.
  public static let annotation = "keelson.dev/recover-volume"
  /// A node's error contains this if waiting does not help.
  public static let lostMessage = "the node no longer has the deleted volume"
}
