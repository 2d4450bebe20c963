import Base
import HTTP
import JSON
import Objects
import Schemas

/// Serves API discovery: aggregated (apidiscovery.k8s.io/v2 and v2beta1) and legacy (meta/v1
/// APIVersions, APIGroupList, APIGroup, APIResourceList).
enum APIDiscovery {
  /// Returns nil if the path is not a discovery path.
  static func response(_ exchange: RequestState, _ types: APIResourceRegistry) -> APIResponse? {
    let parts = exchange.info.target.parts
    guard parts.first == "api" || parts.first == "apis" else { return nil }
    let catalog = DiscoveryCatalog.cached(types)
    let isCore = parts[0] == "api"
    let found: DocumentWithETag?
    switch (isCore, parts.count) {
    case (_, 1):
      if let version = AggregatedDiscoveryVersion.acceptedVersions(exchange.request.fields).first
        ?? nil
      {
        let list = isCore ? version.core : catalog.aggregated[version]?.value
        return list.map { documentResponse($0, version.contentType, exchange) }
      }
      found = isCore ? LegacyDiscovery.versions : catalog.list.value
    case (true, 2): found = catalog.resources["/\(parts[1])"]?.value
    case (false, 2): found = catalog.group[parts[1]]?.value
    case (false, 3): found = catalog.resources["\(parts[1])/\(parts[2])"]?.value
    default: found = nil
    }
    return found.map { documentResponse($0, "application/json", exchange) }
  }

  private static func documentResponse(
    _ document: DocumentWithETag, _ contentType: String, _ exchange: RequestState
  ) -> APIResponse {
    exchange.conditionalResponse(contentType, tag: document.tag, caching: "public") {
      document.body
    }
  }
}

extension RequestState {
  /// Returns a document with the ETag `tag`, or 304 if the request's `If-None-Match` has that tag.
  func conditionalResponse(_ type: String, tag: Bytes, caching: Bytes, body: () -> Bytes)
    -> APIResponse
  {
    let fields: HeaderFields = [
      "content-type": Bytes(type), "etag": tag, "vary": "Accept", "cache-control": caching,
    ]
    return request.fields["if-none-match"] == tag
      ? APIResponse(.notModified, fields) : APIResponse(.ok, fields, body: body())
  }
}

/// A response body with its ETag.
struct DocumentWithETag: Sendable {
  let body: Bytes
  /// The ETag (RFC 9110 §8.8.3).
  let tag: Bytes

  init(_ json: JSONValue) {
    self.init(Bytes(json.text()))
  }

  init(_ body: Bytes) {
    self.body = body
    tag = Bytes("\"\(Hex.zeroPadded(UInt64(CRC32C.checksum(body))))-\(body.count)\"")
  }
}

/// The resources of one group and version, in the table's order.
struct GroupVersion: Sendable {
  let group: String
  let version: String
  let resources: [Resource]

  var name: String { group.isEmpty ? version : "\(group)/\(version)" }

  /// The versions that OpenAPI describes, with each group's preferred version first.
  static let published = versions(in: .kubernetes)

  /// Metrics come last, so that clients resolve `pods` and `nodes` to the core group.
  static let all = published + versions(in: .metrics)

  static let builtInGroups = Set(all.map(\.group))

  /// Returns the versions in order of first appearance in the table.
  static func versions(in table: ResourceTable) -> [GroupVersion] {
    table.resources.grouped(by: \.kind.apiVersion).map {
      GroupVersion(group: $0[0].kind.group, version: $0[0].kind.version, resources: $0)
    }
  }
}

/// The discovery documents for one set of API types. Each is created on first use.
final class DiscoveryCatalog: Sendable {
  typealias Group = (name: String, versions: [GroupVersion])

  /// Built-in groups come first. The first version of each group is the preferred one.
  let groups: [Group]
  fileprivate let list: LazilyComputed<DocumentWithETag>
  fileprivate let aggregated: [AggregatedDiscoveryVersion: LazilyComputed<DocumentWithETag>]
  fileprivate let group: [String: LazilyComputed<DocumentWithETag>]
  /// The resource lists by `<group>/<version>`, or `/v1` for the core group.
  fileprivate let resources: [String: LazilyComputed<DocumentWithETag>]

  static func cached(_ types: APIResourceRegistry) -> DiscoveryCatalog {
    types.cachedDerivedValue(DiscoveryCatalog.init)
  }

  private init(_ types: APIResourceRegistry) {
    let custom = types.table.resources.filter(\.kind.isCustom)
    let table = ResourceTable(GroupVersion.all.flatMap(\.resources) + custom)
    groups = GroupVersion.versions(in: table).grouped(by: \.group).map { versions in
      (versions[0].group, versions.sorted { VersionOrder.isBefore($0.version, $1.version) })
    }
    let named = groups.filter { !$0.name.isEmpty }
    list = LazilyComputed { LegacyDiscovery.groupListDocument(named) }
    aggregated = Dictionary(
      uniqueKeysWithValues: AggregatedDiscoveryVersion.allCases.map { kind in
        (kind, LazilyComputed { kind.groupListDocument(named) })
      }
    )
    group = Dictionary(
      uniqueKeysWithValues: named.map { group in
        (group.name, LazilyComputed { LegacyDiscovery.groupDocument(group) })
      })
    resources = Dictionary(
      groups.flatMap(\.versions).map { version in
        (
          "\(version.group)/\(version.version)",
          LazilyComputed { LegacyDiscovery.resourceListDocument(version) }
        )
      }
    ) { first, _ in first }
  }
}

extension Array {
  /// Groups the elements by key, in order of each key's first appearance.
  fileprivate func grouped(by key: (Element) -> String) -> [[Element]] {
    var indexes: [String: Int] = [:]
    var groups: [[Element]] = []
    for element in self {
      let position = indexes[key(element), default: groups.count]
      indexes[key(element)] = position
      if position == groups.count { groups.append([]) }
      groups[position].append(element)
    }
    return groups
  }
}

// MARK: - Aggregated

private enum AggregatedDiscoveryVersion: String, CaseIterable, Sendable {
  case v2, v2beta1

  var contentType: String {
    "application/json;g=apidiscovery.k8s.io;v=\(rawValue);as=APIGroupDiscoveryList"
  }

  /// The document of the core group, which no CRD can extend.
  var core: DocumentWithETag? { Self.cores[self] }

  private static let cores = Dictionary(
    uniqueKeysWithValues: allCases.map {
      ($0, $0.groupListDocument([("", GroupVersion.all.filter(\.group.isEmpty))]))
    })

  /// Returns the formats that a client accepts, best first. Nil means plain JSON.
  static func acceptedVersions(_ fields: HeaderFields) -> [AggregatedDiscoveryVersion?] {
    let text = fields.values(of: "accept").map(\.text).joined(separator: ",")
    let options = text.split(byte: ",").map { option in
      option.split(byte: ";").map { $0.filter { $0 != " " } }
    }
    return options.compactMap { option -> AggregatedDiscoveryVersion?? in
      guard let type = option.first else { return nil }
      let isAggregated =
        option.contains("as=APIGroupDiscoveryList") && option.contains("g=apidiscovery.k8s.io")
      if type == "application/json" && isAggregated {
        if option.contains("v=v2") { return .some(v2) }
        return option.contains("v=v2beta1") ? .some(v2beta1) : nil
      }
      let isPlain = ["application/json", "application/*", "*/*"].contains(type)
      return isPlain && option.dropFirst().allSatisfy { $0.hasPrefix("q=") } ? .some(nil) : nil
    }
  }

  func groupListDocument(_ groups: [DiscoveryCatalog.Group]) -> DocumentWithETag {
    let items = groups.map { group -> JSONValue in
      [
        "metadata": group.name.isEmpty
          ? [:] : ["name": .string(group.name)],
        "versions": .array(group.versions.map(Self.versionEntry)),
      ]
    }
    return DocumentWithETag([
      "kind": "APIGroupDiscoveryList", "apiVersion": .string("apidiscovery.k8s.io/\(rawValue)"),
      "metadata": .object(JSONObject()), "items": .array(items),
    ])
  }

  private static func versionEntry(_ version: GroupVersion) -> JSONValue {
    [
      "version": .string(version.version),
      "resources": .array(version.resources.map(resourceEntry)), "freshness": "Current",
    ]
  }

  private static func resourceEntry(_ resource: Resource) -> JSONValue {
    let kind = resource.kind
    var object = JSONObject()
    object["resource"] = .string(kind.plural)
    object["responseKind"] = responseKind("\(kind.apiVersion)/\(kind.name)")
    object["scope"] = kind.isNamespaced ? "Namespaced" : "Cluster"
    object["singularResource"] = .string(resource.singular)
    object["verbs"] = .strings(resource.verbs)
    if !resource.shortNames.isEmpty { object["shortNames"] = .strings(resource.shortNames) }
    if !resource.categories.isEmpty { object["categories"] = .strings(resource.categories) }
    let subresources = resource.subresources
    if !subresources.isEmpty {
      object["subresources"] = .array(
        subresources.map { subresource in
          [
            "subresource": .string(subresource.name),
            "responseKind": responseKind(subresource.kind), "verbs": .strings(subresource.verbs),
          ]
        })
    }
    return .object(object)
  }

  private static func responseKind(_ text: String) -> JSONValue {
    let (group, version, kind) = KindReferenceParser.parse(text)
    return ["group": .string(group), "version": .string(version), "kind": .string(kind)]
  }

}

/// Parses kind references such as `autoscaling/v1/Scale` and `v1/Pod`.
enum KindReferenceParser {
  static func parse(_ text: String) -> (group: String, version: String, kind: String) {
    let parts = text.split(byte: "/").map(String.init)
    precondition(parts.count > 1, "a kind has a version")
    return (parts.count > 2 ? parts[0] : "", parts[parts.count - 2], parts[parts.count - 1])
  }
}

// MARK: - Plain

private enum LegacyDiscovery {
  static let versions = DocumentWithETag([
    "kind": "APIVersions", "versions": ["v1"],
    // With an empty address, clients keep using the one that they know.
    "serverAddressByClientCIDRs": [["clientCIDR": "0.0.0.0/0", "serverAddress": ""]],
  ])

  static func groupListDocument(_ groups: [DiscoveryCatalog.Group]) -> DocumentWithETag {
    DocumentWithETag([
      "kind": "APIGroupList", "apiVersion": "v1", "groups": .array(groups.map(groupEntry)),
    ])
  }

  static func groupDocument(_ group: DiscoveryCatalog.Group) -> DocumentWithETag {
    var object = JSONObject([
      .init(name: "kind", value: "APIGroup"), .init(name: "apiVersion", value: "v1"),
    ])
    for member in groupEntry(group).object?.members ?? [] { object[member.name] = member.value }
    return DocumentWithETag(.object(object))
  }

  static func resourceListDocument(_ version: GroupVersion) -> DocumentWithETag {
    DocumentWithETag([
      "kind": "APIResourceList", "apiVersion": "v1", "groupVersion": .string(version.name),
      "resources": .array(version.resources.flatMap(resourceEntries)),
    ])
  }

  private static func groupEntry(_ group: DiscoveryCatalog.Group) -> JSONValue {
    let versions = group.versions.map { version -> JSONValue in
      ["groupVersion": .string(version.name), "version": .string(version.version)]
    }
    return [
      "name": .string(group.name), "versions": .array(versions), "preferredVersion": versions[0],
    ]
  }

  private static func resourceEntries(_ resource: Resource) -> [JSONValue] {
    let kind = resource.kind
    var entry = JSONObject()
    entry["name"] = .string(kind.plural)
    entry["singularName"] = .string(resource.singular)
    entry["namespaced"] = .bool(kind.isNamespaced)
    entry["kind"] = .string(kind.name)
    entry["verbs"] = .strings(resource.verbs)
    if !resource.shortNames.isEmpty { entry["shortNames"] = .strings(resource.shortNames) }
    if !resource.categories.isEmpty { entry["categories"] = .strings(resource.categories) }
    if !resource.storageVersionHash.isEmpty {
      entry["storageVersionHash"] = .string(resource.storageVersionHash)
    }
    let parts = resource.subresources.map { subresource -> JSONValue in
      var entry = JSONObject()
      let subresourceKind = KindReferenceParser.parse(subresource.kind)
      entry["name"] = .string("\(kind.plural)/\(subresource.name)")
      entry["singularName"] = ""
      entry["namespaced"] = .bool(kind.isNamespaced)
      if subresourceKind.group != kind.group || subresourceKind.version != kind.version {
        entry["group"] = .string(subresourceKind.group)
        entry["version"] = .string(subresourceKind.version)
      }
      entry["kind"] = .string(subresourceKind.kind)
      entry["verbs"] = .strings(subresource.verbs)
      return .object(entry)
    }
    return [.object(entry)] + parts
  }
}
