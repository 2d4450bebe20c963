import Base
public import JSON
import KubeClientCore
import Objects

/// The settings of an image, as a node reports them in the status of a short-lived pod that runs
/// the image.
public struct InspectedImageSettings: Sendable {
  let volumes: [String]
  /// The `Healthcheck` of the image's configuration, or null.
  var healthCheck = JSONValue.null
  public private(set) var id = ""

  public init(volumes: [String]) { self.volumes = volumes }

  /// Reads an inspection pod's status. Returns nil if its node has reported nothing.
  public init?(pod: JSONValue) {
    let status = CoreV1.Pod(value: pod).status.containerStatuses.first ?? .empty
    let entries = Dictionary(grouping: status.volumeMounts) { $0.name == "image" }
      .mapValues { $0.map(\.mountPath) }
    // A host process has no image.
    let isProcess = status.json["imageID"] == "" && status.state.terminated != nil
    guard let paths = isProcess ? [] : entries[true] else { return nil }
    volumes = Set(paths.map { ComposePath.resolve($0, in: "/") }).sorted().filter { path in
      path.split(byte: "/").first.map { !["dev", "proc", "sys"].contains($0) } ?? false
    }
    (healthCheck, id) = (JSONValue(parsingOrNull: entries[false]?.first), status.imageID)
  }

  init?(workload: JSONValue) {
    guard let paths = workload.jsonAnnotation(ComposeMetadata.imageVolumes).array else {
      return nil
    }
    volumes = paths.compactMap(\.string)
    healthCheck = workload.jsonAnnotation(ComposeMetadata.imageHealthCheck)
  }

  var annotations: [String: String] {
    [
      ComposeMetadata.imageVolumes: JSONValue.stringArray(volumes).text(),
      ComposeMetadata.imageHealthCheck: healthCheck.text(),
    ]
  }
}

extension JSONValue {
  /// Parses a JSON annotation. The result is null if the annotation is absent or invalid.
  func jsonAnnotation(_ key: String) -> JSONValue { JSONValue(parsingOrNull: annotation(key)) }

  fileprivate init(parsingOrNull text: String?) {
    self = (try? JSONValue(parsing: Bytes(text ?? ""))) ?? .null
  }
}
