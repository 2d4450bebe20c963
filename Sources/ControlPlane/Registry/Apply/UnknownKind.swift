import Base
import JSON
import Objects

/// A kind that occurs in manifests, but that Keelson does not store.
public struct UnknownKind: Equatable, Sendable {
  /// The API version and kind name, as spelled in the manifest.
  public let apiVersion: String
  public let name: String
  /// The problem for the first object of the kind, with a suggestion.
  public let first: ManifestProblem
  public internal(set) var count = 1

  init(apiVersion: String, name: String, _ source: Manifest.SourceText) {
    self.apiVersion = apiVersion
    self.name = name
    var path = "kind"
    var hint = ""
    var cause = source.cause(ofBadValueAt: "kind", isName: true)
    if let other = Self.known.first(where: { $0.name == name }) {
      path = "apiVersion"
      hint = ": expected \(other.apiVersion)"
      cause = source.cause(ofBadValueAt: "apiVersion", isName: true)
    } else if name == "Kustomization" {
      hint = ": to apply a kustomization, pass its directory with -k"
    } else if let nearest = SpellingSuggester.nearest(to: name, among: Self.known.map(\.name)) {
      hint = ": did you mean \(nearest)?"
    }
    first = ManifestProblem(
      source, path: path,
      "no matches for kind \(GoStringFormatting.quoted(name)) in version \(GoStringFormatting.quoted(apiVersion))\(hint)"
    ).withRootCause(of: cause)
  }

  private static let known = Kind.all
}

extension UnknownKind: CustomStringConvertible {
  public var description: String {
    count == 1 ? "\(first)" : "\(first) (\(count) objects of this kind)"
  }
}
