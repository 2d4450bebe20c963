import Base
public import JSON

/// The list of the volumes in a backup.
public struct VolumeIndex: Hashable, Sendable {
  public var volumes: [Volume] = []
  /// The claims, as `NAMESPACE/NAME`, whose volumes could not be copied.
  public var omittedClaims: [String] = []
  /// The errors of the copies that failed, by PersistentVolume. Their claims count as omitted.
  public var failures: [String: String] = [:]

  public struct Volume: Hashable, Sendable {
    /// The name of the PersistentVolume.
    public let name: String
    public let node: String
    /// The PersistentVolumeClaim as `NAMESPACE/NAME`.
    public let claim: String
    public let capacityBytes: Int64
    /// The reason why the volume's size was not enforced, or nil if it was.
    public let unlimitedReason: String?
    /// The number of the tar file that contains the volume. Volumes that share a pod share a file.
    public var part = 0
    /// Whether the claim had been deleted. A new one can have the same name.
    public var isReleased = false

    /// Fails for a name that is not safe as a file name.
    public init?(
      name: String, node: String, claim: String, capacityBytes: Int64, unlimitedReason: String?
    ) {
      let isSafe = [name, node].allSatisfy { name in
        name.first.map { $0 != "." && $0 != "-" } == true
          && name.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || ".-".contains($0)) }
      }
      guard isSafe, capacityBytes > 0 else { return nil }
      self.name = name
      self.node = node
      self.claim = claim
      self.capacityBytes = capacityBytes
      self.unlimitedReason = unlimitedReason
    }
  }

  public init() {}

  public init?(_ json: JSONValue?) {
    guard let entries = json?["volumes"]?.array else { return nil }
    for entry in entries {
      guard let name = entry["name"]?.string, let node = entry["node"]?.string,
        let claim = entry["claim"]?.string, let bytes = entry["capacityBytes"]?.int64,
        let part = entry["part"]?.int64, part >= 0,
        var volume = Volume(
          name: name, node: node, claim: claim, capacityBytes: bytes,
          unlimitedReason: entry["unlimitedReason"]?.string)
      else { return nil }
      (volume.part, volume.isReleased) = (Int(part), entry["released"] == true)
      volumes.append(volume)
    }
    omittedClaims = (json?["omittedClaims"]?.array ?? []).compactMap(\.string)
    failures = json?["failures"].flatMap([String: String].decode) ?? [:]
  }

  public var json: JSONValue {
    let entries = volumes.map { volume -> JSONValue in
      [
        "name": volume.name.json, "node": volume.node.json, "claim": volume.claim.json,
        "capacityBytes": volume.capacityBytes.json, "unlimitedReason": volume.unlimitedReason.json,
        "part": volume.part.json, "released": volume.isReleased.json,
      ]
    }
    return [
      "volumes": .array(entries), "omittedClaims": omittedClaims.json, "failures": failures.json,
    ]
  }
}
