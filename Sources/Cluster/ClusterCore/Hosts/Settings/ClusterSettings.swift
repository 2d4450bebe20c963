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

  public init() {}

  /// `local` is the key's current value on the host that runs the command.
  public mutating func set(_ key: String, to value: String, local: String?) {
    if originals[key] == nil { originals[key] = local ?? "" }
    values[key] = value
  }

  public func excluding(_ keys: [String]) -> ClusterSettings {
    var settings = self
    for key in keys {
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
    for (key, value) in values.sorted(by: <) {
      let localValue = local[key] ?? ""
      if localValue == value { continue }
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
public struct EncryptedClusterSettings: Hashable, Sendable {
  public let id: String
  public let sealed: Bytes

  public init(id: String, sealed: Bytes) {
    self.id = id
    self.sealed = sealed
  }

  init?(_ json: JSONValue?) {
    guard let id = json?["id"]?.string, let sealed = json?["sealed"]?.string.flatMap(Base64.decode)
    else { return nil }
    self.init(id: id, sealed: sealed)
  }

  var json: JSONValue { ["id": .string(id), "sealed": .string(Base64.encode(sealed))] }
}
