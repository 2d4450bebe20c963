import JSON
import Objects

/// The ephemeral storage limits of a pod. No file system enforces them: the usage is measured, and
/// a pod that exceeds a limit is evicted.
public struct EphemeralStorageLimits: Hashable, Sendable {
  /// All disk-backed emptyDir volumes.
  private var volumes: [NamedLimit] = []
  private var containers: [NamedLimit] = []
  private var total: Quantity?

  private struct NamedLimit: Hashable, Sendable {
    let name: String
    let limit: Quantity?
  }

  public enum StorageConsumer: Hashable, Sendable {
    case volume(String)
    /// The files that a container has written outside of volumes, and its logs.
    case container(String)
    /// The files that all containers share and may write, such as /etc/hosts.
    case sandbox
  }

  public init() {}

  var hasTotalLimit: Bool { total != nil }

  init(_ spec: PodReader) throws(PodError) {
    for volume in try spec["volumes"].list() where volume["emptyDir"].isPresent {
      let source = volume["emptyDir"]
      guard try (source["medium"].optionalText() ?? "").isEmpty else { continue }
      volumes.append(
        NamedLimit(
          name: try volume["name"].requiredText(),
          limit: try Self.readLimit("sizeLimit", of: source)))
    }
    // The pod's limit is the largest sum over containers that run at the same time.
    var runningTotal = Quantity.zero
    for list in ["initContainers", "containers", "ephemeralContainers"] {
      for container in try spec[list].list() {
        let limits = container["resources"]["limits"]
        let limit = try Self.readLimit("ephemeral-storage", of: limits)
        containers.append(NamedLimit(name: try container["name"].requiredText(), limit: limit))
        guard let limit else { continue }
        let combined = limit.adding(runningTotal) ?? Quantity(.max)
        total = max(total ?? .zero, combined)
        if list == "containers" || CoreV1.Container(container).isSidecar { runningTotal = combined }
      }
    }
  }

  /// A limit of zero means no limit.
  static func readLimit(_ name: String, of reader: PodReader) throws(PodError) -> Quantity? {
    if Quantity(json: reader[name].value)?.isZero == true { return nil }
    return try reader[name].readQuantity()
  }

  public var isEmpty: Bool { total == nil && volumes.allSatisfy { $0.limit == nil } }

  /// Returns the kubelet's message for the first exceeded limit. `usedBytes` is called once for
  /// each consumer that a limit applies to.
  public func violationMessage(usedBytes: (StorageConsumer) -> Int64) -> String? {
    var sum: Int128 = 0
    func exceeded(_ entry: NamedLimit, _ consumer: StorageConsumer) -> Quantity? {
      let used = usedBytes(consumer)
      sum += Int128(used)
      return entry.limit.flatMap { used > $0.value ? $0 : nil }
    }
    for volume in volumes where volume.limit != nil || total != nil {
      guard let limit = exceeded(volume, .volume(volume.name)) else { continue }
      return "Usage of EmptyDir volume \"\(volume.name)\" exceeds the limit \"\(limit)\". "
    }
    guard let total else { return nil }
    let messages = containers.compactMap { container in
      exceeded(container, .container(container.name)).map {
        "Container \(container.name) exceeded its local ephemeral storage limit \"\($0)\". "
      }
    }
    sum += Int128(usedBytes(.sandbox))
    guard sum > total.value else { return messages.first }
    return "Pod ephemeral local storage usage exceeds the total limit of containers \(total). "
  }
}
