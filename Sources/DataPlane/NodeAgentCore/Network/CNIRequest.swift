public import Base
import JSON
import NodeNetworkCore

/// An error response of Keelson's CNI plugin (CNI specification 1.1, section 5).
public struct CNIError: Error, Equatable, Sendable {
  public let code: Code
  public let message: String

  public enum Code: Int64, Sendable {
    case incompatibleVersion = 1
    case unknownContainer = 3
    case invalidEnvironment = 4
    case ioFailure = 5
    case undecodable = 6
    case invalidConfiguration = 7
    case unavailable = 50
    /// Codes from 100 are specific to a plugin.
    case operationFailed = 100
  }

  public init(_ code: Code, _ message: String) {
    self.code = code
    self.message = message
  }

  /// Returns the response to the request whose standard input was `input`.
  public func encodeResponse(to input: Bytes) -> Bytes {
    let value: JSONValue = [
      "cniVersion": CNIRequest.version(in: input), "code": .number(JSONNumber(code.rawValue)),
      "msg": .string(message),
    ]
    return Bytes(value.text() + "\n")
  }
}

/// A validated call of Keelson's CNI plugin (CNI specification 1.1, section 2).
public struct CNIRequest: Sendable {
  public let command: CNIChain.Command
  public let mode: Mode
  public let network: String
  public let dataDirectory: String
  /// Empty for STATUS and GC.
  public let attachment: AttachmentKey
  /// The path of the container's network namespace. Required only for ADD and CHECK.
  public let namespace: String
  let version: String
  let configuration: JSONValue

  public enum Mode: String, Sendable {
    /// Creates the container's interface, as the built-in pod network does.
    case routed
    /// Runs after the `bridge` plugin and suppresses ARP broadcasts; see `ARPFilter`.
    case arpSuppression = "arp-suppression"
  }

  /// The key of one interface of one container.
  public struct AttachmentKey: Hashable, Sendable {
    public let containerID: String
    public let interfaceName: String
  }

  /// The value of `type` that selects the plugin.
  public static let pluginType = "keelson"
  private static let versions = ["0.3.0", "0.3.1", "0.4.0", "1.0.0", "1.1.0"]

  public static func versionResponse(to input: Bytes) -> Bytes {
    let value: JSONValue = [
      "cniVersion": version(in: input), "supportedVersions": .strings(versions),
    ]
    return Bytes(value.text() + "\n")
  }

  fileprivate static func version(in input: Bytes) -> JSONValue {
    .string((try? JSONValue(parsing: input))?["cniVersion"]?.string ?? "1.1.0")
  }

  public init(input: Bytes, environment: (String) -> String?) throws(CNIError) {
    func variable(_ name: String, isValid: (String) -> Bool) throws(CNIError) -> String {
      guard let value = environment(name), isValid(value) else {
        throw CNIError(.invalidEnvironment, "the variable \(name) is missing or invalid")
      }
      return value
    }
    guard let command = CNIChain.Command(rawValue: environment("CNI_COMMAND") ?? "") else {
      throw CNIError(
        .invalidEnvironment, "CNI_COMMAND must be ADD, DEL, CHECK, STATUS, GC or VERSION")
    }
    let configuration = try JSONValue(parsing: input) {
      CNIError(.undecodable, "the network configuration is not valid JSON: \($0)")
    }
    let version = configuration["cniVersion"]?.string ?? ""
    let supported = Self.versions.filter(command.isSupported(in:))
    guard supported.contains(version) else {
      throw CNIError(
        .incompatibleVersion,
        "\(command.rawValue) requires one of these values of cniVersion: "
          + supported.joined(separator: ", "))
    }
    guard let name = configuration["name"]?.string, Self.isValidName(name, bytesMax: 255) else {
      throw Self.invalidFieldError("name", "letters, digits, '_', '.' and '-'")
    }
    guard let mode = (configuration["mode"] ?? "routed").string.flatMap(Mode.init) else {
      throw Self.invalidFieldError("mode", "routed or arp-suppression")
    }
    guard let directory = (configuration["dataDir"] ?? "/run/cni/keelson").string,
      directory.utf8.first == UInt8(ascii: "/"), !directory.utf8.contains(0)
    else { throw Self.invalidFieldError("dataDir", "an absolute path") }
    var attachment = AttachmentKey(containerID: "", interfaceName: "")
    if command != .status, command != .collectGarbage {
      attachment = AttachmentKey(
        containerID: try variable("CNI_CONTAINERID") { Self.isValidName($0, bytesMax: 1024) },
        interfaceName: try variable("CNI_IFNAME", isValid: Self.isInterfaceName))
    }
    let needsNamespace = command == .add || command == .check
    namespace = needsNamespace ? try variable("CNI_NETNS") { !$0.isEmpty } : ""
    (self.command, self.mode, self.version) = (command, mode, version)
    (self.configuration, self.attachment) = (configuration, attachment)
    (network, dataDirectory) = (name, directory)
  }

  /// Returns the attachments that GC must keep.
  public func validAttachments() throws(CNIError) -> Set<AttachmentKey> {
    let key = CNIChain.validAttachmentsKey
    let failure = Self.invalidFieldError(key, "a list of objects with containerID and ifname")
    // Go encodes an empty list as null.
    guard let value = configuration[key], let entries = value.isNull ? [] : value.array else {
      throw failure
    }
    return Set(
      try entries.map { entry throws(CNIError) in
        guard let id = entry["containerID"]?.string, let name = entry["ifname"]?.string else {
          throw failure
        }
        return AttachmentKey(containerID: id, interfaceName: name)
      })
  }

  /// Returns the settings for the mode `routed`.
  public func parseNetworkSettings() throws(CNIError) -> NetworkSettings {
    let offered = configuration["runtimeConfig"]?["ipRanges"]?.array?.map {
      $0[0]?["subnet"] ?? .null
    }
    let pods = try parseIPRanges("podCIDRs", default: offered ?? [])
    guard let podRange = pods.first(of: .v4)?.ipv4, Set(pods.map(\.family)).count == pods.count
    else {
      throw Self.invalidFieldError(
        "podCIDRs", "one IPv4 range and at most one IPv6 range, or enable the capability ipRanges")
    }
    let (cluster, services) = (try parseIPRanges("clusterCIDRs"), try parseIPRanges("serviceCIDRs"))
    var settings = NetworkSettings()
    settings.podRange = podRange
    settings.clusterRange = cluster.first(of: .v4)?.ipv4 ?? podRange
    settings.serviceRange = services.first(of: .v4)?.ipv4 ?? settings.serviceRange
    // A placeholder range that matches no Service, because none has the unspecified address.
    let noServices = IPRange(only: IPAddress(.v6, bits: 0))
    settings.ipv6 = pods.first(of: .v6).map {
      IPFamilyNetwork(
        podRange: $0, clusterRange: cluster.first(of: .v6) ?? $0,
        serviceRange: services.first(of: .v6) ?? noServices)
    }
    settings.unmasqueradedRanges = try parseIPRanges("nonMasqueradeCIDRs")
    guard let overlay = (configuration["overlay"] ?? "none").string.flatMap(OverlayMode.init) else {
      throw Self.invalidFieldError("overlay", "the value of the proxy's --overlay flag")
    }
    settings.overlay = overlay
    if configuration["mtu"] != nil || overlay != .hostRoutes {
      guard let mtu = configuration["mtu"]?.int64, (68...65535).contains(mtu) else {
        throw Self.invalidFieldError(
          "mtu", "a number from 68 to 65535; it is required with an overlay")
      }
      settings.podMTU = UInt32(mtu)
    }
    return settings
  }

  /// Returns the argument of the capability `portMappings`.
  public func parsePortMappings() throws(CNIError) -> [PortMapping] {
    try (configuration["runtimeConfig"]?["portMappings"]?.array ?? []).map {
      entry throws(CNIError) in
      let ports = ["hostPort", "containerPort"].compactMap { entry[$0]?.int64 }
        .compactMap { UInt16(exactly: $0) }.filter { $0 > 0 }
      let name = entry["protocol"]?.string?.lowercased() ?? "tcp"
      guard ports.count == 2, let transport = PortMapping.Transport(rawValue: name) else {
        throw Self.invalidFieldError("portMappings", "ports from 1 to 65535, and tcp, udp or sctp")
      }
      let address = entry["hostIP"]?.string ?? ""
      return PortMapping(
        transport: transport, hostAddress: address == "0.0.0.0" ? "" : address,
        hostPort: ports[0], podPort: ports[1])
    }
  }

  private func parseIPRanges(_ key: String, default values: [JSONValue] = []) throws(CNIError)
    -> [IPRange]
  {
    let entries = (configuration[key] ?? .array(values)).array
    let ranges = (entries ?? []).compactMap { IPRange($0.string ?? "") }
    guard ranges.count == entries?.count else {
      throw Self.invalidFieldError(key, "a list of CIDR ranges, such as [\"10.244.0.0/24\"]")
    }
    return ranges
  }

  static func invalidFieldError(_ field: String, _ expected: String) -> CNIError {
    CNIError(
      .invalidConfiguration, "invalid \"\(field)\" in the CNI configuration: specify \(expected)")
  }

  /// Whether `text` is a valid network name or container ID, and so is safe in paths and nft rules.
  static func isValidName(_ text: String, bytesMax: Int) -> Bool {
    text.utf8.first.map(\.isLetterOrDigit) == true && text.utf8.count <= bytesMax
      && text.utf8.allSatisfy { $0.isLetterOrDigit || "_.-".utf8.contains($0) }
  }

  static func isInterfaceName(_ text: String) -> Bool { isValidName(text, bytesMax: 15) }
}
