import Base
public import JSON
public import KubeClientCore

/// The cluster's memory of an add-on, which is a ConfigMap in `kube-system`.
///
/// An object is listed here before it is made, and the record goes last. So whoever comes after an
/// interruption finds all that is left.
///
///     (none) -> enabling -> enabled -> disabling -> (none), or disabled if something is kept
public struct AddOnRecord: Hashable, Sendable {
  public let name: String
  public var version: Int
  public var state = State.enabling
  /// The host that has the add-on's process, image and folder. It is empty on a single host.
  public var host: String
  /// The settings that the user has chosen.
  public var choices: [String: String] = [:]
  /// The objects that the add-on may have made, in the order of their making.
  public var objects: [ObjectAddress] = []
  /// A GET of this path of the API answers 200 while the add-on's process is healthy.
  public var healthPath: String?

  public enum State: String, Sendable { case enabling, enabled, disabling, disabled }

  private static let format: JSONValue = "keelson.addon/1"

  public init(_ addOn: AddOn, host: String) {
    name = addOn.name
    version = addOn.version
    self.host = host
  }

  /// Reads the record of the named add-on, and throws if the ConfigMap is something else.
  public init(_ name: String, configMap: JSONValue) throws(AddOnError) {
    let location = Self.address(of: name).description
    let text = Bytes(configMap["data"]?["record"]?.string ?? "")
    let fields = try JSONValue(record: text, format: Self.format, at: location)
    guard let version = fields["version"]?.int64, let host = fields["host"]?.string,
      let state = fields["state"]?.string.flatMap(State.init), let listed = fields["objects"]?.array
    else { throw .unreadableRecord(location: location) }
    self.name = name
    self.version = Int(version)
    self.state = state
    self.host = host
    choices = fields["choices"]?.stringMap ?? [:]
    objects = listed.compactMap(ObjectAddress.init(of:))
    healthPath = fields["healthPath"]?.string
  }

  public static func address(of name: String) -> ObjectAddress {
    ObjectAddress("v1", "ConfigMap", namespace: "kube-system", name: "keelson-addon-\(name)")
  }

  public var configMap: JSONValue {
    let fields: JSONValue = [
      "format": Self.format, "version": .number(JSONNumber(Int64(version))),
      "state": .string(state.rawValue), "host": .string(host),
      "choices": JSONValue(stringMap: choices), "objects": .array(objects.map { $0.object() }),
      "healthPath": healthPath.map(JSONValue.string) ?? .null,
    ]
    return Self.address(of: name).object(["data": ["record": .string(fields.text())]])
      .labelled(for: name)
  }
}
