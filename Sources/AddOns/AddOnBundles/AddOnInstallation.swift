public import Base
import JSON
import KubeClientCore

/// The content of `addons/NAME/addon.json` in the cluster directory. With this file, a host can
/// start an add-on's process and renew its certificates without contacting the cluster.
public struct AddOnInstallation: Hashable, Sendable {
  /// The settings that the user has chosen.
  public var choices: [String: String] = [:]
  public let port: UInt16
  public let password: String
  /// The version of the add-on whose defaults apply to the other settings.
  private let version: Int

  private static let format: JSONValue = "keelson.addon-host/1"

  public init(of addOn: AddOn, port: UInt16, password: String) {
    version = addOn.version
    self.port = port
    self.password = password
  }

  public init(of addOn: AddOn, decoding text: Bytes, file: String) throws(AddOnError) {
    let fields = try JSONValue(record: text, format: Self.format, at: file)
    guard let port = fields["port"]?.int64.flatMap({ UInt16(exactly: $0) }),
      let password = fields["password"]?.string
    else { throw .unreadableRecord(location: file) }
    self.init(of: addOn, port: port, password: password)
    choices = addOn.choices(
      fields["choices"]?.object?.strings ?? [:], ofVersion: Int(fields["version"]?.int64 ?? 0))
  }

  public var encoded: Bytes {
    let fields: JSONValue = [
      "format": Self.format, "version": .integer(version), "choices": JSONValue(stringMap: choices),
      "port": .integer(port), "password": .string(password),
    ]
    return Bytes(fields.text(.indented) + "\n")
  }
}
