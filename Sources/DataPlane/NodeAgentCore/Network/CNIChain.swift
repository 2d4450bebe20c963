public import Base
import JSON
import Objects

/// A list of CNI plugins, each with the configuration that it gets for one pod (CNI specification
/// 1.1, sections 1 to 3).
public struct CNIChain: Equatable, Sendable {
  /// ADD calls them in this order, and DEL in reverse.
  public let plugins: [Plugin]
  /// The directories of the plugin executables, separated by colons.
  public let searchPath: String
  private let disablesCheck: Bool
  private let disablesGC: Bool

  static let validAttachmentsKey = "cni.dev/valid-attachments"

  public enum Command: String, Sendable {
    case add = "ADD"
    case delete = "DEL"
    case check = "CHECK"
    case status = "STATUS"
    case collectGarbage = "GC"

    func isSupported(in version: String) -> Bool {
      switch self {
      case .add, .delete: true
      case .check: ["0.4.0", "1.0.0", "1.1.0"].contains(version)
      case .status, .collectGarbage: version == "1.1.0"
      }
    }
  }

  public struct Plugin: Equatable, Sendable {
    /// The name of the plugin's executable.
    public let type: String
    fileprivate var configuration: JSONObject

    fileprivate init?(_ value: JSONValue) {
      guard let object = value.object, let type = object["type"]?.string, !type.isEmpty,
        !type.utf8.contains(UInt8(ascii: "/"))
      else { return nil }
      (self.type, configuration) = (type, object)
    }

    /// Returns the standard input for STATUS, or for GC if the sandboxes to keep are specified.
    public func networkCommandInput(validSandboxIDs: [String]? = nil) -> Bytes {
      var input = configuration
      input["runtimeConfig"] = nil
      input[CNIChain.validAttachmentsKey] = validSandboxIDs.map { ids in
        JSONValue.array(
          ids.map { ["containerID": .string($0), "ifname": .string(PodLink.defaultPodInterface)] })
      }
      return input.bytes
    }

    /// Returns the standard input for an operation on a pod. For ADD, `previous` is the result of
    /// the preceding plugin. For DEL and CHECK, it is the result of the whole chain.
    public func podCommandInput(previous: PodNetworkResult?) -> Bytes {
      var input = configuration
      input["prevResult"] = previous?.json
      return input.bytes
    }

    /// Passes the plugin the runtime arguments for the capabilities that it declares.
    fileprivate mutating func applyCapabilities(_ capabilityArguments: JSONObject) {
      let supported = capabilityArguments.members.filter {
        configuration["capabilities"]?[$0.name] == true
      }
      configuration["capabilities"] = nil
      if !supported.isEmpty { configuration["runtimeConfig"] = .object(JSONObject(supported)) }
    }
  }

  public static func selectConfigurationFile(among names: [String]) -> String? {
    names.filter { [".conflist", ".conf", ".json"].contains(where: $0.hasSuffix) }.min()
  }

  /// Reads a list of plugins, or a single plugin's configuration. `path` names it in errors.
  public init(
    parsing bytes: Bytes, path: String, ports: [PortMapping],
    bandwidth: PodBandwidth = PodBandwidth(), settings: NetworkSettings
  ) throws(HostOperationError) {
    let list = try JSONValue(parsing: bytes) {
      HostOperationError("\(path) is not valid JSON: \($0)")
    }
    guard list["name"]?.string != nil else {
      throw HostOperationError(
        "the CNI configuration \(path) does not specify a network name: set \"name\"")
    }
    var capabilityArguments = JSONObject()
    capabilityArguments["ipRanges"] = .array(
      settings.families.map { [["subnet": .string("\($0.podRange)")]] })
    if !ports.isEmpty { capabilityArguments["portMappings"] = .array(ports.map(\.json)) }
    let entries = list["plugins"]?.array ?? [list]
    guard !entries.isEmpty else { throw HostOperationError("\(path) does not list any plugins") }
    guard ports.isEmpty || entries.contains(where: { $0["capabilities"]?["portMappings"] == true })
    else {
      throw HostOperationError(
        "cannot set up hostPort: no plugin in \(path) has the portMappings capability; add "
          + "the portmap plugin")
    }
    if entries.contains(where: { $0["capabilities"]?["bandwidth"] == true }) {
      capabilityArguments["bandwidth"] = try bandwidth.capabilityArgument()
    }
    disablesCheck = list["disableCheck"] == true || list["disableCheck"] == "true"
    disablesGC = list["disableGC"] == true || list["disableGC"] == "true"
    plugins = try entries.enumerated().map { index, entry throws(HostOperationError) in
      guard var plugin = Plugin(entry) else {
        throw HostOperationError(
          "\(path): the \"type\" field of plugin \(index + 1) must be a program name without a path"
        )
      }
      plugin.configuration["name"] = list["name"]
      plugin.configuration["cniVersion"] = Self.highestSupportedVersion(of: list)
      plugin.applyCapabilities(capabilityArguments)
      return plugin
    }
    searchPath = settings.cniProgramDirectories.joined(separator: ":")
  }

  var limitsBandwidth: Bool {
    plugins.contains { $0.configuration["runtimeConfig"]?["bandwidth"] != nil }
  }

  /// Whether the configuration's version defines the operation, and no setting disables it.
  public func allows(_ command: Command) -> Bool {
    command.isSupported(in: plugins.first?.configuration["cniVersion"]?.string ?? "")
      && !(command == .check && disablesCheck) && !(command == .collectGarbage && disablesGC)
  }

  /// Returns the highest version that both the configuration and Keelson support (CNI §1, "Version
  /// considerations"), or else the configuration's own version, for the plugins to validate.
  private static func highestSupportedVersion(of list: JSONValue) -> JSONValue? {
    let offered = (list["cniVersions"]?.array ?? []) + [list["cniVersion"] ?? .null]
    let known: [JSONValue] = ["1.1.0", "1.0.0", "0.4.0", "0.3.1", "0.3.0", "0.2.0", "0.1.0"]
    return known.first(where: offered.contains) ?? list["cniVersion"]
  }

  /// Returns the environment variables of a call. `attachment` is nil for STATUS and GC, and
  /// `namespace` is nil if the pod's network namespace no longer exists.
  public func environmentVariables(
    _ command: Command, for attachment: PodAttachment?, namespace: String?
  ) -> [String] {
    let common = ["CNI_COMMAND=\(command.rawValue)", "CNI_PATH=\(searchPath)"]
    guard let attachment else { return common }
    let (pod, id) = (attachment.pod, attachment.sandboxID)
    let arguments = [
      "IgnoreUnknown=1", "K8S_POD_NAMESPACE=\(pod.namespace)", "K8S_POD_NAME=\(pod.name)",
      "K8S_POD_INFRA_CONTAINER_ID=\(id)", "K8S_POD_UID=\(pod.uid)",
    ]
    return common + [
      "CNI_CONTAINERID=\(id)", "CNI_NETNS=\(namespace ?? "")",
      "CNI_IFNAME=\(PodLink.defaultPodInterface)", "CNI_ARGS=" + arguments.joined(separator: ";"),
    ]
  }

  /// Parses the error that a failed plugin printed. Returns nil for any other output.
  public static func errorMessage(in output: Bytes) -> String? {
    guard let error = try? JSONValue(parsing: output) else { return nil }
    let parts = ["msg", "details"].compactMap { error[$0]?.string }.filter { !$0.isEmpty }
    return parts.isEmpty ? nil : parts.joined(separator: "; ")
  }

  var json: JSONValue {
    [
      "path": .string(searchPath), "plugins": .array(plugins.map { .object($0.configuration) }),
      "disableCheck": .bool(disablesCheck), "disableGC": .bool(disablesGC),
    ]
  }

  init(file: StateFileReader) throws(PodFileError) {
    searchPath = try file["path"].string()
    // Stored format: the file may not record whether the configuration allows CHECK.
    disablesCheck = file.value["disableCheck"] != false
    disablesGC = file.value["disableGC"] == true
    plugins = try file["plugins"].requirePresent().list().map { plugin throws(PodFileError) in
      try plugin.convertValue("a plugin") { Plugin($0) }
    }
  }
}
