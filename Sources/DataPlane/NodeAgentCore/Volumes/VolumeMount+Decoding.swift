import JSON

extension VolumeMount {
  /// core/v1 RecursiveReadOnlyMode.
  private enum Recursion: String {
    case disabled = "Disabled"
    case ifPossible = "IfPossible"
    case enabled = "Enabled"
  }

  init(_ reader: PodReader, environment: VariableExpansion) throws(PodError) {
    let target = "/" + VolumePath.parts(try reader.required("mountPath")).joined(separator: "/")
    self.init(volume: try reader.required("name"), target: target)
    subPath = try Self.subPath(of: reader, environment: environment)
    propagation = try reader.word("mountPropagation") ?? .isolated
    let recursion: Recursion = try reader.word("recursiveReadOnly") ?? .disabled
    if reader.value["readOnly"]?.bool == true {
      access = recursion == .disabled ? .readOnly : .recursivelyReadOnly
    }
  }

  private static func subPath(
    of reader: PodReader, environment: VariableExpansion
  ) throws(PodError) -> String {
    var (field, path) = ("subPath", try reader.text("subPath") ?? "")
    if let expression = try reader.text("subPathExpr"), !expression.isEmpty {
      // An empty variable would give the container the folder above the one that was meant.
      var missing: Set<String> = []
      field = "subPathExpr"
      path = try environment.expand(expression, field: "\(reader.path).\(field)") {
        missing.insert($0)
      }
      guard missing.isEmpty else {
        throw .absent("missing value for " + missing.sorted().joined(separator: ", "))
      }
    }
    guard path.utf8.count <= VolumePath.bytesMax else {
      throw .invalid(
        field: "\(reader.path).\(field)", expected: "at most \(VolumePath.bytesMax) bytes")
    }
    guard let inner = VolumePath.inner(path) else {
      throw .invalid(field: "\(reader.path).\(field)", expected: "a relative path without '..'")
    }
    return inner
  }
}
