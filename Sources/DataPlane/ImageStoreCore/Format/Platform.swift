import JSON

/// The system and the processor that an image's programs are built for, in Go's words.
public struct Platform: Equatable, Sendable, CustomStringConvertible {
  var system = "linux"
  var architecture: String
  var variant = ""

  #if arch(arm64)
    public static let host = Platform(architecture: "arm64")
  #else
    public static let host = Platform(architecture: "amd64")
  #endif

  public var description: String {
    "\(system)/\(architecture)" + (variant.isEmpty ? "" : "/\(variant)")
  }

  /// Whether every processor of the architecture runs this variant.
  var isBaseline: Bool { ["", "v1", "v8"].contains(variant) }

  func runs(_ other: Platform) -> Bool {
    system == other.system && architecture == other.architecture
  }
}

extension Platform {
  /// Nil where the object names no architecture.
  init?(_ value: JSONValue) {
    guard let name = value["architecture"]?.string, !name.isEmpty else { return nil }
    self.init(
      system: value["os"]?.string ?? "linux",
      architecture: ["x86_64": "amd64", "aarch64": "arm64"][name] ?? name,
      variant: value["variant"]?.string ?? "")
  }
}
