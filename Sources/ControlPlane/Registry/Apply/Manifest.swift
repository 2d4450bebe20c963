import Base
public import JSON
public import Objects
public import ReconcilerKit

/// One object in a manifest file, with its source location.
public struct Manifest: Sendable {
  /// The kind, in its storage version.
  public let kind: Kind
  /// The same kind, in the API version that the manifest uses.
  public let served: Kind
  /// Empty for cluster-scoped kinds.
  public let namespace: String
  public let name: String
  /// The object as written, with its namespace set, in the served version.
  public let json: JSONObject
  public let source: SourceText

  /// The text that an object was read from.
  public struct SourceText: Sendable {
    /// The file name as the user gave it. `-` is the standard input.
    public let file: String
    public let positions: FieldPositions
    let text: ManifestSourceAnalyzer

    func elementSource(_ index: Int, of name: String) -> SourceText {
      SourceText(file: file, positions: positions.rootedAtElement(index, of: name), text: text)
    }
  }

  public var key: ObjectKey { ObjectKey(kind, namespace: namespace, name: name) }
}

/// The reason why a manifest is rejected: file, line, field path and message. If the source text
/// shows a root cause, its position is used and it is reported first.
public struct ManifestProblem: Error, Equatable, Sendable {
  public var file: String
  public var position: TextPosition
  /// The field path, or empty for the object itself.
  public var path: String
  public var text: String

  public init(file: String, position: TextPosition, path: String = "", text: String) {
    self.file = file
    self.position = position
    self.path = path
    self.text = text
  }

  init(_ source: Manifest.SourceText, path: String = "", _ text: String) {
    self.init(
      file: source.file, position: source.positions.position(of: path), path: path, text: text)
  }

  func withRootCause(of cause: ManifestSourceAnalyzer.RootCause?) -> ManifestProblem {
    guard let cause else { return self }
    let consequence = path.isEmpty ? text : "\(path): \(text)"
    return ManifestProblem(
      file: file, position: cause.position, text: "\(cause.text): \(consequence)")
  }
}

extension ManifestProblem: CustomStringConvertible {
  /// The problem in the form `web.yaml:5:3: spec.replicas: expected a whole number`.
  public var description: String {
    let location = "\(file == "-" ? "standard input" : file):\(position.line):\(position.column): "
    return location + (path.isEmpty ? "" : path + ": ") + text
  }
}

extension Manifest.SourceText {
  /// Returns the root cause of an invalid value, if its source text shows one.
  func cause(ofBadValueAt path: String, isName: Bool = false) -> ManifestSourceAnalyzer.RootCause? {
    guard !path.isEmpty, let value = positions.valueLocation(of: path) else { return nil }
    return text.cause(ofBadValueAt: value.start, lastLine: value.lastLine, isName: isName)
  }
}

extension WriteRejection {
  /// Returns the problems of a manifest that the registry rejected: one per invalid field, at its
  /// line.
  public func problems(of manifest: Manifest) -> [ManifestProblem] {
    if case .denied(let denial) = self, denial.code == 422,
      let field = denial.details?["causes"]?[0]?["field"]?.string
    {
      let position = manifest.source.positions.position(of: field)
      return [ManifestProblem(file: manifest.source.file, position: position, text: message)]
    }
    guard case .invalid(let kind, let name, let errors) = self else {
      return [ManifestProblem(manifest.source, message)]
    }
    return errors.map { error in
      // The annotation with the last applied manifest is usually the largest, and so the likely
      // cause.
      let advice =
        error.type == .tooLong && error.path == "metadata.annotations"
        ? "; client-side apply stores the manifest in an annotation, so use --server-side" : ""
      let problem = ManifestProblem(
        file: manifest.source.file,
        position: manifest.source.positions.position(of: error.path),
        text: "\(kind.qualifiedName) \"\(name)\" is invalid: \(error.description)\(advice)")
      guard error.type == .invalid || error.type == .unsupported, let value = error.value,
        let cause = manifest.source.cause(ofBadValueAt: error.path, isName: true)
      else { return problem }
      // The path may refer to a map with several entries, so use the cause only if its text appears
      // in the rejected value.
      let quoted = GoStringFormatting.quoted(cause.found).dropFirst().dropLast()
      return value.contains(cause.found) || value.contains(quoted)
        ? problem.withRootCause(of: cause) : problem
    }
  }
}
