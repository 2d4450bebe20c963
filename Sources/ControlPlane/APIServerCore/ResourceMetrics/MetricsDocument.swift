import Base
import JSON
import Objects

/// One NodeMetrics or PodMetrics.
struct NodeOrPodMetrics {
  /// The object without its kind.
  let json: JSONObject
  let cells: [String]

  /// Fails for a pod whose node reports no usage for it.
  init?(_ subject: StoredObject, on node: NodeUsage, now: WallTime) {
    let pod = subject.pod == nil ? nil : node.pods[subject.meta.uid]
    if subject.pod != nil, pod == nil { return nil }
    let (total, window) = (pod?.total ?? node.total, pod?.window ?? node.window)
    var metadata = JSONObject()
    let subjectMetadata = subject.json["metadata"]
    for name in ["name", "namespace", "uid", "labels"] { metadata[name] = subjectMetadata?[name] }
    metadata["creationTimestamp"] = .string(now.rfc3339)
    var json = JSONObject()
    json["metadata"] = .object(metadata)
    json["timestamp"] = .string(window.end.rfc3339)
    json["window"] = .string(window.lengthText)
    if let pod { json["containers"] = pod.json["containers"] } else { json["usage"] = total.json }
    self.json = json
    cells = [subject.meta.name, "\(total.cpu)", "\(total.memory)", window.lengthText]
  }
}

/// Encodes metrics in the format that the client requested.
struct MetricsDocument {
  let kind: Kind
  let representation: ResponseFormat

  private static let columns: [JSONValue] = [
    ("Name", "name", "The name of the node or the pod."),
    ("cpu", "quantity", "CPU usage in cores, averaged over the window."),
    ("memory", "quantity", "The memory working set at the end of the window."),
    ("Window", "duration", "The interval over which usage was measured."),
  ].map { name, format, description in
    [
      "name": .string(name), "type": "string", "format": .string(format),
      "description": .string(description), "priority": 0,
    ]
  }

  func objectJSON(_ item: NodeOrPodMetrics) -> JSONValue {
    switch representation.form {
    case .full: fullObjectJSON(item)
    case .partial(let version): partialMetadataJSON(item, version)
    case .table(let version): tableJSON([item], version)
    }
  }

  func listJSON(_ items: [NodeOrPodMetrics]) -> JSONValue {
    switch representation.form {
    case .full:
      [
        "kind": .string(kind.name + "List"), "apiVersion": .string(kind.apiVersion),
        "metadata": [:], "items": .array(items.map { .object($0.json) }),
      ]
    case .partial(let version):
      [
        "kind": "PartialObjectMetadataList", "apiVersion": .string("meta.k8s.io/\(version)"),
        "metadata": [:], "items": .array(items.map { partialMetadataJSON($0, version) }),
      ]
    case .table(let version): tableJSON(items, version)
    }
  }

  private func fullObjectJSON(_ item: NodeOrPodMetrics) -> JSONValue {
    let type: [JSONObject.Member] = [
      .init(name: "kind", value: .string(kind.name)),
      .init(name: "apiVersion", value: .string(kind.apiVersion)),
    ]
    return .object(JSONObject(type + item.json.members))
  }

  private func partialMetadataJSON(_ item: NodeOrPodMetrics, _ version: String) -> JSONValue {
    [
      "kind": "PartialObjectMetadata", "apiVersion": .string("meta.k8s.io/\(version)"),
      "metadata": item.json.metadata.value,
    ]
  }

  private func tableJSON(_ items: [NodeOrPodMetrics], _ version: String) -> JSONValue {
    let rows = items.map { item -> JSONValue in
      let cells = JSONValue.array(item.cells.map(JSONValue.string))
      return switch representation.rowObject {
      case .none: ["cells": cells]
      case .metadata: ["cells": cells, "object": partialMetadataJSON(item, version)]
      case .full: ["cells": cells, "object": fullObjectJSON(item)]
      }
    }
    return [
      "kind": "Table", "apiVersion": .string("meta.k8s.io/\(version)"), "metadata": [:],
      "columnDefinitions": .array(Self.columns), "rows": .array(rows),
    ]
  }
}
