import Base
import JSON
import Objects

/// Maps each ConfigMap and Secret in a pod template to the immutable copy that the pods use
/// instead. Each such entry is called a pin.
///
/// The pins are stored in one template annotation:
/// `ConfigMap/settings=settings-x7k2p,Secret/db=...`. They therefore belong to a revision and are
/// restored by a rollback, while the fields of the user's manifest stay as applied. Only the pods
/// refer to the copies.
struct PinnedConfigCopies: Equatable {
  var copies: [SourceReference: String] = [:]

  /// A ConfigMap or Secret in the template's namespace.
  struct SourceReference: Hashable, CustomStringConvertible {
    let kind: Kind
    let name: String

    var description: String { "\(kind.name)/\(name)" }
  }

  static let annotation = "keelson.dev/configuration"
  static let kinds: [Kind] = [.configMap, .secret]

  /// The PodSpec fields that refer to a source of environment variables or files. Secrets for image
  /// pulls and drivers are excluded, because only the latest credentials are useful.
  private static let referenceFields: [(kind: Kind, path: [String])] =
    ["initContainers", "containers"].flatMap { list -> [(kind: Kind, path: [String])] in
      [
        (.configMap, [list, "envFrom", "configMapRef", "name"]),
        (.configMap, [list, "env", "valueFrom", "configMapKeyRef", "name"]),
        (.secret, [list, "envFrom", "secretRef", "name"]),
        (.secret, [list, "env", "valueFrom", "secretKeyRef", "name"]),
      ]
    } + [
      (.configMap, ["volumes", "configMap", "name"]),
      (.configMap, ["volumes", "projected", "sources", "configMap", "name"]),
      (.secret, ["volumes", "secret", "secretName"]),
      (.secret, ["volumes", "projected", "sources", "secret", "name"]),
    ]

  init() {}

  init(of template: CoreV1.PodTemplateSpec) {
    let text = template.metadata.annotations[Self.annotation] ?? ""
    for entry in text.split(byte: ",") {
      let parts = entry.split { $0 == "/" || $0 == "=" }.map(String.init)
      guard parts.count == 3, let kind = Self.kinds.first(where: { $0.name == parts[0] }) else {
        continue
      }
      copies[SourceReference(kind: kind, name: parts[1])] = parts[2]
    }
  }

  /// Returns the distinct sources that a template can pin.
  static func pinnableSources(of template: CoreV1.PodTemplateSpec) -> [SourceReference] {
    var sources: [SourceReference] = []
    var seen: Set<SourceReference> = []
    _ = renamingSources(template) { source in
      let isName = !source.name.isEmpty && !source.name.contains(where: "/=,".contains)
      if isName, source.name != PodConfigSources.rootCertificates, seen.insert(source).inserted {
        sources.append(source)
      }
      return nil
    }
    return sources
  }

  static func substitutingPinnedCopies(_ template: CoreV1.PodTemplateSpec) -> CoreV1.PodTemplateSpec
  {
    let copies = PinnedConfigCopies(of: template).copies
    return copies.isEmpty ? template : renamingSources(template) { copies[$0] }
  }

  /// Stores these pins in a template, replacing any existing ones.
  func write(into template: inout CoreV1.PodTemplateSpec) {
    let text = copies.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: ",")
    template.metadata.annotations[Self.annotation] = text.isEmpty ? nil : text
  }

  private static func renamingSources(
    _ template: CoreV1.PodTemplateSpec, by name: (SourceReference) -> String?
  ) -> CoreV1.PodTemplateSpec {
    let spec = referenceFields.reduce(template.spec.value) { spec, field in
      replacingStrings(field.path[...], in: spec) {
        name(SourceReference(kind: field.kind, name: $0))
      }
    }
    var renamed = template
    renamed.spec = CoreV1.PodSpec(value: spec)
    return renamed
  }

  /// Replaces the strings at a path. Each element of a list along the path is visited.
  private static func replacingStrings(
    _ path: ArraySlice<String>, in value: JSONValue, by text: (String) -> String?
  ) -> JSONValue {
    guard let field = path.first else {
      return value.string.flatMap(text).map(JSONValue.string) ?? value
    }
    if let list = value.array {
      return .array(list.map { replacingStrings(path, in: $0, by: text) })
    }
    guard var object = value.object, let member = object[field] else { return value }
    object[field] = replacingStrings(path.dropFirst(), in: member, by: text)
    return .object(object)
  }
}
