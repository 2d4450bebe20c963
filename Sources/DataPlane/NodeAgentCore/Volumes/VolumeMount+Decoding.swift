import Base
import JSON
import Objects

extension VolumeMount {
  private enum RecursiveReadOnlyMode: String {
    case disabled = "Disabled"
    case ifPossible = "IfPossible"
    case enabled = "Enabled"
  }

  init(_ reader: PodReader, environment: VariableExpansion) throws(PodError) {
    let target =
      "/" + VolumePath.components(try reader["mountPath"].requiredText()).joined(separator: "/")
    self.init(volume: try reader["name"].requiredText(), target: target)
    subPath = try Self.subPath(of: reader, environment: environment)
    propagation = try reader["mountPropagation"].readEnumCase() ?? .isolated
    let recursion: RecursiveReadOnlyMode =
      try reader["recursiveReadOnly"].readEnumCase() ?? .disabled
    if CoreV1.VolumeMount(reader).readOnly {
      access = recursion == .disabled ? .readOnly : .recursivelyReadOnly
    }
  }

  private static func subPath(
    of reader: PodReader, environment: VariableExpansion
  ) throws(PodError) -> String {
    var (field, path) = ("subPath", try reader["subPath"].optionalText() ?? "")
    if let expression = try reader["subPathExpr"].optionalText(), !expression.isEmpty {
      // Reject missing or empty variables, which would give the container the parent of the
      // intended directory.
      var missing: Set<String> = []
      field = "subPathExpr"
      path = try environment.expand(expression, field: "\(reader.path).\(field)") {
        missing.insert($0)
      }
      guard missing.isEmpty else {
        throw .unavailable("missing value for " + missing.sorted().joined(separator: ", "))
      }
    }
    guard path.utf8.count <= VolumePath.bytesMax else {
      throw reader[field].expectationError("at most \(VolumePath.bytesMax) bytes")
    }
    guard let inner = VolumePath.normalizedRelativePath(path) else {
      throw reader[field].expectationError("a relative path without '..'")
    }
    return inner
  }
}
