import JSON
import NodeAgentCore

extension PodDirectory {
  /// Names the pod for people, as `pod shop/web`. A folder that cannot be read is named itself.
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
