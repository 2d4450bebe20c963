import Base

/// The version skew policy. A version is `MAJOR.MINOR.PATCH`, and the patch number is ignored.
public enum VersionSkew {
  /// A node may be this many minor versions older than the control plane.
  private static let nodeSkewMax = 2

  /// Returns why a host of that version cannot work with the control plane, or nil if it can.
  /// Servers are upgraded one at a time, so they may differ by one minor version in either
  /// direction.
  public static func skewViolation(
    to version: String, roles: HostRoles, controlPlane: String
  ) -> String? {
    guard let hostRelease = majorAndMinor(version), let other = majorAndMinor(controlPlane) else {
      return "cannot compare this host's version \"\(version)\" "
        + "with the control plane version \"\(controlPlane)\""
    }
    let allowed = roles.isServer ? -1...1 : -nodeSkewMax...0
    if hostRelease.major == other.major, allowed.contains(hostRelease.minor - other.minor) {
      return nil
    }
    let summary =
      "this host has version \(version) and the control plane has version \(controlPlane)"
    return hostRelease < other
      ? summary + ": install a newer version on this host"
      : summary + ": upgrade the control plane first, one minor version at a time"
  }

  /// Compares two versions by all their numbers, including the patch number.
  static func isOlder(_ version: String, _ other: String) -> Bool {
    func versionNumbers(_ text: String) -> [Int] { text.split(byte: ".").map { Int($0) ?? 0 } }
    return versionNumbers(version).lexicographicallyPrecedes(versionNumbers(other))
  }

  /// Returns why a host of that version cannot join a cluster that uses BGP, or nil if it can.
  /// Older versions ignore the BGP settings, so routers would have no route to the host's pods.
  public static func bgpUnsupportedReason(version: String) -> String? {
    guard isOlder(version, "0.1.6") else { return nil }
    return "the cluster uses BGP, which version \(version) on this host does not support: "
      + "install version 0.1.6 or later on this host"
  }

  private static func majorAndMinor(_ text: String) -> (major: Int, minor: Int)? {
    let numbers = text.split(byte: ".").prefix(2).compactMap { UInt16($0) }
    return numbers.count == 2 ? (Int(numbers[0]), Int(numbers[1])) : nil
  }
}
