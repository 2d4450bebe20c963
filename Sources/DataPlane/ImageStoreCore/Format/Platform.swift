import JSON

/// The operating system and the architecture of an image, named as in GOOS and GOARCH.
public struct Platform: Equatable, Sendable, CustomStringConvertible {
  public var system = "linux"
  public var architecture: String
  var variant = ""

  #if arch(arm64)
    public static let host = Platform(architecture: "arm64")
  #else
    public static let host = Platform(architecture: "amd64")
  #endif

  public var description: String {
    "\(system)/\(architecture)" + (variant.isEmpty ? "" : "/\(variant)")
  }

  /// Ranks the platform of an image: lower is better, and nil means that it cannot run on this
  /// platform.
  ///
  /// As in containerd, amd64 falls back to 386, and arm64 to 32-bit arm.
  func compatibilityRank(of other: Platform) -> Int? {
    guard system == other.system else { return nil }
    let version = Int(UInt8(other.variant.dropFirst().prefix { $0 != "." }) ?? 0)
    switch (architecture, other.architecture) {
    // The lowest variant runs on the most processors.
    case (other.architecture, _): return ["", "v1", "v8"].contains(other.variant) ? 0 : 1 + version
    case ("amd64", "386"): return 1000
    case ("arm64", "arm"): return 1000 - (version == 0 ? 7 : version)
    default: return nil
    }
  }

  /// Ranks an entry of an image index. An entry without a platform comes after the native ones.
  func compatibilityRank(ofEntry entry: JSONValue) -> Int? {
    guard let other = entry["platform"].flatMap(Platform.init) else { return Self.unspecifiedRank }
    return compatibilityRank(of: other)
  }

  /// The rank of an index entry without a platform. Only images for a fallback architecture rank
  /// worse.
  static let unspecifiedRank = 500
}

extension Platform {
  /// Returns nil if the object specifies no architecture.
  init?(_ value: JSONValue) {
    guard let name = value["architecture"]?.string, !name.isEmpty else { return nil }
    let synonyms = ["x86_64": "amd64", "aarch64": "arm64", "i386": "386", "armhf": "arm"]
    self.init(
      system: value["os"]?.string ?? "linux", architecture: synonyms[name] ?? name,
      variant: value["variant"]?.string ?? "")
  }
}
