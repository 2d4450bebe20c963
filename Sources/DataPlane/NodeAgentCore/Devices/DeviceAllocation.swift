public import Base
import JSON

/// The extended resources and ResourceClaims that one container requests. A resource without a
/// device plugin counts against the node's capacity, but provides no device.
public struct DeviceRequest: Hashable, Sendable {
  public let container: String
  public let counts: [String: Int]
  /// The init containers that exit before this container starts. It can reuse their devices.
  let predecessors: Set<String>
  public var claims: Result<[ContainerResourceClaim], HostOperationError> = .success([])
}

/// The devices of one resource that a container has. A pod's allocations are stored on the node
/// until its containers are removed.
public struct DeviceAllocation: Hashable, Sendable {
  public let container: String
  public let resource: String
  public let ids: [String]
  /// The host's boot ID at the time of the allocation. A reboot undoes what the plugin has set up.
  public let boot: String
  public let requiresPreStart: Bool
  /// The plugin's AllocateResponse.
  private let response: Bytes

  private static let format = "keelson.device-allocations/1"

  /// Returns the edits that the plugin has requested. `specs` is called only for CDI devices.
  public func containerEdits(
    onHost: (String) -> String, specs: () throws(HostOperationError) -> CDISpecs
  ) throws(HostOperationError) -> ContainerEdits {
    guard
      let containerResponse = try PluginMessage(decoding: response).repeatedMessageField(1).first
    else {
      throw HostOperationError("the device plugin for \(resource) returned no allocation")
    }
    var edits = try ContainerEdits(containerResponse, onHost: onHost)
    let annotated = try containerResponse.stringMapField(4).sorted(by: <).filter {
      $0.key.hasPrefix(bytes: "cdi.k8s.io/")
    }
    let names =
      try containerResponse.repeatedMessageField(5).map { $0.stringField(1) }
      + annotated.flatMap { $0.value.split(byte: ",").map(String.init) }
    if !names.isEmpty { edits.append(try specs().containerEdits(for: names)) }
    return edits
  }

  public static func encode(_ allocations: [DeviceAllocation]) -> Bytes {
    let entries = allocations.map { allocation -> JSONValue in
      [
        "container": .string(allocation.container), "resource": .string(allocation.resource),
        "ids": .strings(allocation.ids), "boot": .string(allocation.boot),
        "preStart": .bool(allocation.requiresPreStart),
        "response": .string(Base64.encode(allocation.response)),
      ]
    }
    return encodeStateFile(format: format, ["allocations": .array(entries)])
  }

  public static func decode(_ bytes: Bytes) throws(PodFileError) -> [DeviceAllocation] {
    try StateFileReader(bytes, format: format)["allocations"].requirePresent().list().map {
      entry throws(PodFileError) in
      DeviceAllocation(
        container: try entry["container"].string(), resource: try entry["resource"].string(),
        ids: try entry["ids"].requirePresent().strings(), boot: try entry["boot"].string(),
        requiresPreStart: try entry["preStart"].bool(),
        response: try entry["response"].convertValue("Base64") {
          $0.string.flatMap { Base64.decode($0) }
        })
    }
  }
}

extension DeviceAllocation {
  public init(
    of ids: [String], for choice: DeviceCandidates, by plugin: DevicePlugin,
    response: PluginMessage, boot: String
  ) {
    self.init(
      container: choice.container, resource: choice.resource, ids: ids, boot: boot,
      requiresPreStart: plugin.requiresPreStart, response: response.encoded)
  }
}
