/// The annotations and identifiers that are used to recover a deleted local volume.
public enum VolumeRecoveryConstants {
  /// The annotation on a new PVC that names the deleted volume whose data it should get.
  public static let annotation = "keelson.dev/recover-volume"
  /// The annotation with the UID of the namespace that owns a PersistentVolume's data. If it is set
  /// on a namespace, its value is used instead of that namespace's UID, so that a recreated
  /// namespace can own the data of an earlier one.
  public static let ownerAnnotation = "keelson.dev/volume-owner"
  /// The text in a node's error message that means that the deleted volume's data is lost.
  public static let lostMessage = "the node no longer has the deleted volume"

  /// Returns the UID under which the volumes of a namespace are recorded.
  public static func ownerUID(ofNamespace meta: ObjectMeta) -> String {
    meta.annotations[ownerAnnotation] ?? meta.uid
  }

  /// Returns the identifier that a node records with a deleted volume, and requires to recover it.
  public static func identifier(ofClaim key: ObjectKey, owner: String?) -> String {
    "\(key.namespace)/\(key.name)" + (owner.map { "@" + $0 } ?? "")
  }
}
