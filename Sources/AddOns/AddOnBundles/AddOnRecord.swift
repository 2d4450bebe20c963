import Base
public import JSON
public import KubeClientCore

/// The cluster's record of an add-on, stored as a ConfigMap in `kube-system`.
///
/// Each object is listed here before it is created, and the record is deleted last. A command that
/// runs after an interruption therefore finds all remaining objects.
///
///     (none) -> enabling -> enabled -> disabling -> (none), or disabled if data is retained
public struct AddOnRecord: Hashable, Sendable {
  public let name: String
  public var version: Int
  public var state = State.enabling
  /// The host that has the add-on's process, image and directory. It is empty in a single-host
  /// cluster.
  public var host: String
  /// The settings that the user has chosen.
  public var choices: [String: String] = [:]
  /// The objects that the add-on may have created, in creation order.
  public var objects: [APIObjectReference] = []
  /// The API path for which a GET returns 200 while the add-on's process is healthy.
  public var healthPath: String?

  public enum State: String, Sendable { case enabling, enabled, disabling, disabled }

  private static let format: JSONValue = "keelson.addon/1"

  public init(_ addOn: AddOn, host: String) {
    name = addOn.name
    version = addOn.version
    self.host = host
  }

  public init(_ name: String, configMap: JSONValue) throws(AddOnError) {
    let location = Self.objectReference(of: name).description
    let text = Bytes(configMap["data"]?["record"]?.string ?? "")
    let fields = try JSONValue(record: text, format: Self.format, at: location)
    guard let version = fields["version"]?.int64, let host = fields["host"]?.string,
      let state = fields["state"]?.string.flatMap(State.init), let listed = fields["objects"]?.array
    else { throw .unreadableRecord(location: location) }
    self.name = name
    self.version = Int(version)
    self.state = state
    self.host = host
    choices = fields["choices"]?.object?.strings ?? [:]
    if state == .enabled || state == .enabling, let addOn = try? AddOn.named(name) {
      choices = addOn.choices(choices, ofVersion: self.version)
    }
    objects = listed.compactMap(APIObjectReference.init(of:))
    healthPath = fields["healthPath"]?.string
  }

  public static func objectReference(of name: String) -> APIObjectReference {
    APIObjectReference("v1", "ConfigMap", namespace: "kube-system", name: "keelson-addon-\(name)")
  }

  public var configMap: JSONValue {
    let fields: JSONValue = [
      "format": Self.format, "version": .integer(version), "state": .string(state.rawValue),
      "host": .string(host), "choices": JSONValue(stringMap: choices),
      "objects": .array(objects.map { $0.makeObject() }), "healthPath": .optionalString(healthPath),
    ]
    return Self.objectReference(of: name).makeObject(["data": ["record": .string(fields.text())]])
      .withAddOnLabel(for: name)
  }
}
