import Base
import JSON
import Objects

extension PodFieldResolver {
  /// The text of a file of the downward API (core/v1 DownwardAPIVolumeFile).
  func downwardAPIText(ofFile item: PodReader) throws(PodError) -> String {
    if item["resourceFieldRef"].isPresent {
      let resource = item["resourceFieldRef"]
      // A volume belongs to no container, so the reference must name one.
      _ = try resource["containerName"].requiredText()
      guard let amount = try resolveResourceField(resource, for: item) else {
        throw .unsupported(fields: [resource.path + ".resource"])
      }
      return amount
    }
    let reference = item["fieldRef"]
    switch try reference["fieldPath"].requiredText() {
    case "metadata.labels": return Self.formatKeyValueLines(pod.metadata.labels)
    case "metadata.annotations": return Self.formatKeyValueLines(pod.metadata.annotations)
    case let path:
      if let value = downwardAPIValue(path) { return value }
      throw reference["fieldPath"].expectationError("a pod metadata field, such as metadata.name")
    }
  }

  /// One `name="value"` per line, sorted, without a line break after the last.
  private static func formatKeyValueLines(_ map: StringMap) -> String {
    map.json.members.sorted { $0.name < $1.name }.map { member in
      "\(member.name)=\"\((member.value.string ?? "").unicodeScalars.map(goEscaped).joined())\""
    }.joined(separator: "\n")
  }

  /// Programs read these values with Go's strconv.Unquote, so the escapes are Go's.
  private static func goEscaped(_ scalar: Unicode.Scalar) -> String {
    switch scalar {
    case "\"", "\\": "\\\(scalar)"
    case "\u{7}"..."\r": "\\" + ["a", "b", "t", "n", "v", "f", "r"][Int(scalar.value) - 7]
    case ..<"\u{10}": "\\x0" + String(scalar.value, radix: 16)
    case ..<" ", "\u{7F}": "\\x" + String(scalar.value, radix: 16)
    default: String(scalar)
    }
  }
}
