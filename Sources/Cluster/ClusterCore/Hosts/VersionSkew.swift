import Base

/// The version skew policy. A version is `MAJOR.MINOR.PATCH`.
public enum VersionSkew {
  /// The oldest version whose processes can run in one cluster with this version. No other code
  /// supports older processes. Their stored data remains readable.
  public static let oldestSupported = "0.1.14"

  /// The upgrade procedure for versions before `oldestSupported`.
  static let offlineUpgradeAdvice =
    "read 'keelson help changelog', run 'keelson down' on every host, install the new version on "
    + "every host, then run 'keelson up' on each; this restarts all pods and keeps the stored data"

  static func isTooOld(_ version: String) -> Bool { isOlder(version, oldestSupported) }

  /// Returns why `subject`, which has that version, cannot run with this one, or nil if it can.
  public static func unsupportedReason(of subject: String, version: String) -> String? {
    guard isTooOld(version) else { return nil }
    return "\(subject) has version \(version), but version \(ProductVersion.text) can run only "
      + "with \(oldestSupported) or later"
  }

  /// Like `unsupportedReason`, followed by the procedure for the upgrade.
  public static func liveUpgradeViolation(of subject: String, version: String) -> String? {
    unsupportedReason(of: subject, version: version).map { "\($0): \(offlineUpgradeAdvice)" }
  }

  /// Returns why a host of that version cannot work with the control plane, or nil if it can.
  /// Servers are upgraded first and one at a time, so only they can be one minor version newer.
  public static func skewViolation(
    to version: String, roles: HostRoles, controlPlane: String
  ) -> String? {
    guard let hostRelease = majorAndMinor(version), let other = majorAndMinor(controlPlane) else {
      return "cannot compare this host's version \"\(version)\" "
        + "with the control plane version \"\(controlPlane)\""
    }
    if let violation = liveUpgradeViolation(of: "the control plane", version: controlPlane) {
      return violation
    }
    let allowed = roles.isServer ? -1...1 : -1...0
    if !isTooOld(version), hostRelease.major == other.major,
      allowed.contains(hostRelease.minor - other.minor)
    {
      return nil
    }
    let summary =
      "this host has version \(version) and the control plane has version \(controlPlane)"
    return isOlder(version, controlPlane)
      ? summary + ": stop Keelson on this host, install the control plane's version, and try again"
      : summary + ": upgrade the control plane first, one minor version at a time"
  }

  /// Compares two versions by all their numbers, including the patch number.
  static func isOlder(_ version: String, _ other: String) -> Bool {
    func versionNumbers(_ text: String) -> [Int] { text.split(byte: ".").map { Int($0) ?? 0 } }
    return versionNumbers(version).lexicographicallyPrecedes(versionNumbers(other))
  }

  private static func majorAndMinor(_ text: String) -> (major: Int, minor: Int)? {
    let numbers = text.split(byte: ".").prefix(2).compactMap { UInt16($0) }
    return numbers.count == 2 ? (Int(numbers[0]), Int(numbers[1])) : nil
  }
}

extension HostList {
  /// Returns why one of the hosts prevents a live upgrade, or nil. `reports` are by uid.
  public func liveUpgradeViolation(_ reports: [String: HostAgentReport]) -> String? {
    hosts.lazy.compactMap { host in
      // Only 0.1.0 writes no report, and its uids are shorter. Any other host is still joining.
      let version =
        reports[host.uid]?.version ?? (host.uid.utf8.count < Host.uidLength ? "0.1.0" : nil)
      return version.flatMap {
        VersionSkew.liveUpgradeViolation(of: "the host \(host.name)", version: $0)
      }
    }.first
  }
}
