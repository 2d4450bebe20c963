import JSON
import NodeAgentCore
import Objects

extension PodDirectory {
  /// A display name such as `pod shop/web`, or the path if the directory cannot be read.
  public var title: String {
    let metadata = CoreV1.Pod(value: try? readSpec().map { try JSONValue(parsing: $0.value) })
      .metadata
    return metadata.name.isEmpty ? path : "pod \(metadata.namespaceOrDefault)/\(metadata.name)"
  }
}
