import Base

/// A plugin's description of itself (k8s.io/kubelet pluginregistration/v1).
public struct PluginInfo: Equatable, Sendable {
  public let kind: Kind
  /// The name of the driver, or of the device plugin's resource.
  public let name: String
  /// The path of the plugin's socket; empty if that is the registration socket.
  public let endpoint: String

  let version: String

  public enum Kind: String, Sendable {
    case csi = "CSIPlugin"
    case device = "DevicePlugin"
    case dra = "DRAPlugin"
  }

  public static let call = PluginCall(
    method: "pluginregistration.Registration/GetInfo", timeout: .seconds(5))

  /// Reads the response to `call`. Throws for a plugin that the node cannot use.
  public init(_ response: PluginMessage) throws(HostOperationError) {
    guard let kind = Kind(rawValue: response.stringField(1)) else {
      throw HostOperationError("the plugin type \"\(response.stringField(1))\" is not supported")
    }
    (self.kind, name, endpoint) = (kind, response.stringField(2), response.stringField(3))
    let versions = response.repeatedStringField(4)
    let version =
      switch kind {
      case .csi: versions.first { ($0.removingPrefix("v") ?? $0).split(byte: ".").first == "1" }
      case .device: versions.first { $0 == DevicePlugin.version }
      case .dra: DRADriver.versions.first(where: versions.contains)
      }
    guard let version else {
      throw HostOperationError(
        "none of the plugin's API versions is supported: \(versions.joined(separator: ", "))")
    }
    self.version = version
  }

  public static func registrationStatusCall(of failure: HostOperationError?) -> PluginCall {
    PluginCall(
      method: "pluginregistration.Registration/NotifyRegistrationStatus",
      request: PluginMessage([1: .flag(failure == nil), 2: .string(failure?.message ?? "")]),
      timeout: .seconds(5))
  }
}
