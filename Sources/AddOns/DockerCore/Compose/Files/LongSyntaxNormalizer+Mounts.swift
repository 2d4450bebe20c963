import Base
import JSON

extension LongSyntaxNormalizer {
  func normalizeMount(_ written: ComposeField) throws(ComposeFinding) -> ComposeField {
    var mount = written.isMapping ? written : try Self.parseMount(short: written)
    if try mount["type"]?.text() == "bind" { try mount.updateMember("source", absolutePath) }
    let target = try mount.requiredMember("target")
    mount["target"] = target.withValue(.string(ComposePath.resolve(try target.text(), in: "/")))
    return mount
  }

  /// Returns whether a mount source is a path. Any other source is a volume name.
  static func isPath(_ source: String) -> Bool { source.first.map { "./~".contains($0) } ?? false }

  /// Reads `[SOURCE:]TARGET[:OPTIONS]`.
  private static func parseMount(short written: ComposeField) throws(ComposeFinding) -> ComposeField
  {
    let text = try written.text()
    let parts = text.split(byte: ":", omittingEmptySubsequences: false).map(String.init)
    if parts.count > 2, parts[0].count == 1, !isPath(parts[0]), parts[2].hasPrefix(bytes: "/") {
      throw driveLetterError(written)
    }
    guard parts.count <= 3, !parts.contains("") else {
      throw written.unexpectedValueError("[SOURCE:]TARGET[:OPTIONS]")
    }
    if parts.count == 1 { return written.withValue(["type": "volume", "target": .string(text)]) }
    var mount = written.withValue([
      "type": isPath(parts[0]) ? "bind" : "volume", "source": .string(parts[0]),
      "target": .string(parts[1]),
    ])
    var bind = written.withValue([:])
    for option in parts.dropFirst(2).joined().split(byte: ",") {
      switch option {
      case "ro": mount["read_only"] = written.withValue(true)
      case "nocopy": mount["volume"] = written.withValue(["nocopy": true])
      case "shared", "rshared", "slave", "rslave", "private", "rprivate":
        bind["propagation"] = written.withValue(.string(String(option)))
      case "z", "Z": bind["selinux"] = written.withValue(.string(String(option)))
      // These options are ignored: `rw` is the default, and the others have an effect only on
      // macOS.
      case "rw", "cached", "delegated", "consistent": break
      default:
        throw written.error("unknown mount option `\(option)`; expected an option such as ro")
      }
    }
    if !bind.members.isEmpty { mount["bind"] = bind }
    return mount
  }

  /// Reads `SOURCE[:TARGET][:PERMISSIONS]`.
  static func parseDevice(_ written: ComposeField) throws(ComposeFinding) -> ComposeField {
    if written.isMapping { return written }
    var parts = try written.text().split(byte: ":").map(String.init)
    let permissions = parts.count > 1 && parts.last?.first != "/" ? parts.removeLast() : "rwm"
    guard (1...2).contains(parts.count) else {
      throw written.unexpectedValueError("SOURCE[:TARGET][:PERMISSIONS]")
    }
    return written.withValue([
      "source": .string(parts[0]), "target": .string(parts[parts.count - 1]),
      "permissions": .string(permissions),
    ])
  }
}
