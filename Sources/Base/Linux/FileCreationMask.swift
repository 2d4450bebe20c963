internal import Glibc

/// The umask of this process and of the children that it starts later: the permissions that are
/// removed from new files (umask(2)).
public enum FileCreationMask {
  public static func set(_ mask: UInt32) {
    umask(mask)
  }
}
