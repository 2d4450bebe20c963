import Base
public import JSON
public import Objects

/// A parsed CustomResourceDefinition. Its schemas are parsed on first use. A field of the wrong
/// type is treated as missing.
public final class ParsedResourceDefinition: Sendable {
  public let object: StoredObject
  public let group: String
  public let plural: String
  public let isNamespaced: Bool
  public let requested: CustomResourceNames
  /// The accepted names from the status, under which the kind is served.
  public let accepted: CustomResourceNames
  public let isEstablished: Bool
  /// The versions in discovery order, the preferred one first.
  public let versions: [CRDVersion]
  public let storage: CRDVersion?
  /// `spec.conversion.webhook`. Without a webhook, versions differ only in their `apiVersion`.
  public let webhook: JSONObject?

  public static let terminatingMessage =
    "create not allowed while custom resource definition is terminating"

  init(_ object: StoredObject) {
    self.object = object
    let json = object.json
    let (spec, status) = (json["spec"], json["status"])
    let name = object.objectKey?.name ?? ""
    group = APIResourceRegistry.group(ofDefinition: name) ?? ""
    plural = String(name.prefix { $0 != "." })
    isNamespaced = spec?["scope"] != "Cluster"
    requested = CustomResourceNames(spec?["names"])
    accepted = CustomResourceNames(status?["acceptedNames"])
    versions = (spec?["versions"]?.array ?? []).enumerated()
      .map { CRDVersion($1, at: $0, of: object) }
      .sorted { VersionOrder.isBefore($0.name, $1.name) }
    storage = versions.first(where: \.isStored)
    let hasEstablishedCondition = (status?["conditions"]?.array ?? []).contains {
      $0["type"] == "Established" && $0["status"] == "True"
    }
    isEstablished = hasEstablishedCondition && storage != nil && !accepted.kind.isEmpty
    let conversion = spec?["conversion"]
    webhook = conversion?["strategy"] == "Webhook" ? conversion?["webhook"]?.object : nil
  }
}

/// The names of a custom kind (apiextensions CustomResourceDefinitionNames).
public struct CustomResourceNames: Equatable, Sendable {
  public var plural = ""
  public var kind = ""
  public var listKind = ""
  public var aliases = Resource.Aliases()

  public init(_ json: JSONValue?) {
    func stringArrayMember(_ name: String) -> [String] {
      (json?[name]?.array ?? []).compactMap(\.string)
    }
    plural = json?["plural"]?.string ?? ""
    kind = json?["kind"]?.string ?? ""
    listKind = json?["listKind"]?.string ?? ""
    aliases.singular = json?["singular"]?.string ?? ""
    aliases.shortNames = stringArrayMember("shortNames")
    aliases.categories = stringArrayMember("categories")
  }

  public var json: JSONValue {
    var json = JSONObject()
    json["plural"] = .string(plural)
    if !aliases.singular.isEmpty { json["singular"] = .string(aliases.singular) }
    if !aliases.shortNames.isEmpty { json["shortNames"] = .strings(aliases.shortNames) }
    json["kind"] = .string(kind)
    if !listKind.isEmpty { json["listKind"] = .string(listKind) }
    if !aliases.categories.isEmpty { json["categories"] = .strings(aliases.categories) }
    return .object(json)
  }
}
