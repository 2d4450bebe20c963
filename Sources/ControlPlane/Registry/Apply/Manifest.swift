import Base
public import JSON
public import Objects
public import ReconcilerKit

/// One object of a manifest: what a user wants, and where it is written.
public struct Manifest: Sendable {
  /// As it is kept.
  public let kind: Kind
  /// The version that the manifest speaks, of the same kind.
  public let served: Kind
  /// Empty for kinds without namespaces.
  public let namespace: String
  public let name: String
  /// As it was written, with its namespace, in the served version.
  public let json: JSONObject
  public let source: Source

  /// The text that an object was read from.
  public struct Source: Sendable {
    /// As the user named it; `-` is the standard input.
    public let file: String
    public let positions: FieldPositions
    let text: ManifestText

    func element(_ index: Int, of name: String) -> Source {
      Source(file: file, positions: positions.element(index, of: name), text: text)
    }
  }

  public var key: ObjectKey { ObjectKey(kind, namespace: namespace, name: name) }
}

/// Why a manifest is refused: file, line, path and what was expected. Where the text itself shows
/// the cause, the place is the cause's, and it is told first.
public struct ManifestProblem: Error, Equatable, Sendable {
  public var file: String
  public var position: TextPosition
  /// The field; empty where the object as a whole is meant.
  public var path: String
  public var text: String

  public init(file: String, position: TextPosition, path: String = "", text: String) {
    self.file = file
    self.position = position
    self.path = path
    self.text = text
  }

  init(_ source: Manifest.Source, path: String = "", _ text: String) {
    self.init(
      file: source.file, position: source.positions.position(of: path), path: path, text: text)
  }

  /// With the cause that the text shows, if it does.
  func because(of cause: ManifestText.Cause?) -> ManifestProblem {
    guard let cause else { return self }
    let consequence = path.isEmpty ? text : "\(path): \(text)"
    return ManifestProblem(
      file: file, position: cause.position, text: "\(cause.text): \(consequence)")
  }
}

extension ManifestProblem: CustomStringConvertible {
  /// `web.yaml:5:3: spec.replicas: expected a whole number`
  public var description: String {
    let location = "\(file == "-" ? "standard input" : file):\(position.line):\(position.column): "
    return location + (path.isEmpty ? "" : path + ": ") + text
  }
}

extension Manifest.Source {
  /// Why a value is not what it should be, where its text shows that.
  func cause(ofBadValueAt path: String, isName: Bool = false) -> ManifestText.Cause? {
    guard !path.isEmpty, let value = positions.value(of: path) else { return nil }
    return text.cause(ofBadValueAt: value.start, lastLine: value.lastLine, isName: isName)
  }
}

extension Rejection {
  /// The problems of a manifest that the registry refuses: one for each bad field, at its line.
  public func problems(of manifest: Manifest) -> [ManifestProblem] {
    guard case .invalid(let kind, let name, let errors) = self else {
      return [ManifestProblem(manifest.source, message)]
    }
    return errors.map { error in
      // The last applied manifest is an annotation, and the longest of them.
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
      // A map may hold more than the bad entry: what was refused must show the cause, too.
      let quoted = GoText.quoted(cause.found).dropFirst().dropLast()
      return value.contains(cause.found) || value.contains(quoted)
        ? problem.because(of: cause) : problem
    }
  }
}
