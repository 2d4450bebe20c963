internal import Glibc

/// The permissions that this process and its later children withhold from new files, umask(2).
public enum FileCreationMask {
  public static func set(_ mask: UInt32) {
    umask(mask)
  }
}
