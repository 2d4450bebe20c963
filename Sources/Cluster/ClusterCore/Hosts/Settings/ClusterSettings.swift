public import Base
import JSON

/// The settings that `keelson settings` has changed for all hosts.
///
/// A key names one flag or one file. The value of a file is its digest. An empty value means that
/// the setting was removed.
public struct ClusterSettings: Hashable, JSONRecord {
  /// A random value that changes with every update. A counter could repeat after a restore.
  public var id = ""
  public private(set) var values: [String: String] = [:]
  /// The value that each key had on the control plane host before its first update. A host with
  /// that value is assumed to have inherited it when it joined.
  private var originals: [String: String] = [:]
  /// The contents of the files in Base64, by key.
  public var files: [String: String] = [:]

  var fileContents: [String: Bytes] { files.compactMapValues(Base64.decode) }

  /// `local` is the key's current value on the host that runs the command.
  public mutating func set(_ key: String, to value: String, local: String?) {
    if originals[key] == nil { originals[key] = local ?? "" }
    values[key] = value
  }

  /// Returns the settings without the files that a host with these roles does not need.
  public func limited(to roles: HostRoles) -> ClusterSettings {
    var settings = self
    for (key, role) in SettingKey.files where !roles.contains(role) {
      (settings.values[key], settings.originals[key], settings.files[key]) = (nil, nil, nil)
    }
    return settings
  }

  /// Compares a host's values with the cluster's. A value that the host did not get from the
  /// cluster is an override, and stays. `inherited` lists the values that it did get.
  public func differences(with local: [String: String], inherited: [String: [String]]) -> (
    changes: [String: String], overrides: [String]
  ) {
    var result: (changes: [String: String], overrides: [String]) = ([:], [])
    for (key, value) in values.sorted(by: <) where (local[key] ?? "") != value {
      let localValue = local[key] ?? ""
      if localValue.isEmpty || (inherited[key] ?? [originals[key] ?? ""]).contains(localValue) {
        result.changes[key] = value
      } else {
        result.overrides.append(key)
      }
    }
    return result
  }

  public static let jsonDefaults = ClusterSettings()
  public static let jsonMembers: Members = [
    .required("id", \.id), .required("values", \.values), .required("originals", \.originals),
    .required("files", \.files),
  ]
}

/// The cluster settings as stored in the store. They contain registry credentials, so they are
/// encrypted with the key that only control plane hosts have.
public struct EncryptedClusterSettings: Hashable, JSONRecord {
  public var id = ""
  /// The ciphertext in Base64.
  var text = ""

  public var sealed: Bytes { Base64.decode(text) ?? Bytes() }

  public static let jsonDefaults = EncryptedClusterSettings()
  public static let jsonMembers: Members = [
    .required("id", \.id), .required("sealed", \.text) { Base64.decode($0) == nil ? nil : $0 },
  ]
}
