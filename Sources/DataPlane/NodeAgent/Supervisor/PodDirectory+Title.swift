import JSON
import NodeAgentCore

extension PodDirectory {
  /// A display name such as `pod shop/web`, or the path if the directory cannot be read.
  public var title: String {
    do {
      guard let value = try readSpec()?.value, let meta = try JSONValue(parsing: value)["metadata"],
        let name = meta["name"]?.string
      else { return path }
      return "pod \(meta["namespace"]?.string ?? "default")/\(name)"
    } catch {
      return path
    }
  }
}
