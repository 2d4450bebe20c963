import Base

/// A connected device plugin and its devices (k8s.io/kubelet deviceplugin/v1beta1).
public struct DevicePlugin: Sendable {
  public let socket: String
  /// Whether each device is healthy, by ID.
  public private(set) var devices: [String: Bool] = [:]
  public let requiresPreStart: Bool
  private let hasPreference: Bool

  static let version = "v1beta1"
  public static let registerMethod = "v1beta1.Registration/Register"
  public static let watchMethod = "v1beta1.DevicePlugin/ListAndWatch"
  public static let optionsCall = PluginCall(
    method: "v1beta1.DevicePlugin/GetDevicePluginOptions", timeout: .seconds(10))

  /// Reads a RegisterRequest. The endpoint is the name of a socket beside the node's own.
  public static func registration(_ request: PluginMessage) throws(HostFailure) -> (
    resource: String, endpoint: String
  ) {
    guard request.string(1) == version else {
      throw HostFailure("the API version \"\(request.string(1))\" is not supported; use \(version)")
    }
    guard let endpoint = VolumePath.relative(request.string(2)), !endpoint.isEmpty else {
      throw HostFailure("the endpoint \"\(request.string(2))\" is not a relative path")
    }
    return (request.string(3), endpoint)
  }

  /// `options` is the response to `optionsCall`.
  public init(socket: String, options: PluginMessage) {
    (self.socket, requiresPreStart, hasPreference) = (socket, options.flag(1), options.flag(2))
  }

  /// Replaces the devices with those of a ListAndWatchResponse.
  public mutating func update(_ response: PluginMessage) throws(HostFailure) {
    devices = try response.messages(1).reduce(into: [:]) {
      $0[$1.string(1)] = $1.string(2) == "Healthy"
    }
  }

  /// Returns the call that queries the plugin's preferred devices, or nil if it has no preference.
  public func preferenceCall(for choice: DeviceChoice) -> PluginCall? {
    guard hasPreference, choice.required.count < choice.count else { return nil }
    let request = PluginMessage([
      1: .strings(choice.required + choice.free), 2: .strings(choice.required),
      3: .number(Int64(choice.count)),
    ])
    return PluginCall(
      method: "v1beta1.DevicePlugin/GetPreferredAllocation",
      request: PluginMessage([1: .message(request)]))
  }

  /// Reads the response to `preferenceCall`.
  public static func preferredIDs(_ response: PluginMessage) throws(HostFailure) -> [String] {
    try response.message(1).strings(1)
  }

  public func allocateCall(_ ids: [String]) -> PluginCall {
    PluginCall(
      method: "v1beta1.DevicePlugin/Allocate",
      request: PluginMessage([1: .message(PluginMessage([1: .strings(ids)]))]))
  }

  public func preStartCall(_ ids: [String]) -> PluginCall? {
    guard requiresPreStart else { return nil }
    return PluginCall(
      method: "v1beta1.DevicePlugin/PreStartContainer", request: PluginMessage([1: .strings(ids)]),
      timeout: .seconds(30))
  }
}
