import Base
import HTTP
import JSON
import Objects

/// Adds the extension APIs to the documents that list groups: `/apis`, `/apis/GROUP` and
/// `/openapi/v3`. It uses the results of the last checks, so it never waits for a server.
enum ExtensionDiscovery {
  /// The merged documents by path and content type, each with the ETag of its source document.
  typealias Cache = Guarded<[String: (source: Bytes?, document: DocumentWithETag)]>

  /// The priority of locally served versions relative to those of extension APIs.
  private static let localPriority: Int64 = 100

  /// Returns nil for any other path.
  static func handleRequest(_ exchange: inout RequestState, _ serving: ServerContext)
    throws(APIStatus) -> HandlerAction?
  {
    let parts = exchange.info.target.parts
    let apis = serving.extensions.apis
    let isGroup =
      parts.count == 2 && parts[0] == "apis" && apis.keys.contains { $0.group == parts[1] }
    guard isGroup || parts == ["apis"] || parts == ["openapi", "v3"],
      exchange.info.verb == .get || exchange.info.verb == .head
    else { return nil }
    var response: APIResponse
    do throws(APIStatus) {
      let verdict = try serveLocalDocument(&exchange, serving)
      guard case .respond(let local) = verdict, local.status == .ok else { return verdict }
      response = local
    } catch {
      guard isGroup, error.code == 404 else { throw error }
      response = APIResponse(.ok, ["content-type": "application/json"])
    }
    let (local, source) = (response.body, response.fields["etag"])
    let key = "\(parts) \(response.fields["content-type"] ?? "")"
    let document = serving.extensions.documents.withLock { known in
      if let cached = known[key], cached.source == source { return cached.document }
      let created = DocumentWithETag(
        mergedDocument(local, at: parts, apis.sorted { $0.key < $1.key }.map(\.value)))
      known[key] = (source, created)
      return created
    }
    response.fields = HeaderFields(response.fields.filter { $0.name != "etag" })
    response.fields.append("etag", document.tag)
    let isKnown = exchange.request.fields["if-none-match"] == document.tag
    (response.status, response.body) = isKnown ? (.notModified, Bytes()) : (.ok, document.body)
    return .respond(response)
  }

  /// Returns the local document, ignoring `If-None-Match`: the client's copy may predate the first
  /// extension API.
  private static func serveLocalDocument(
    _ exchange: inout RequestState, _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    let verdict = try NonResourceHandler.handleRequest(&exchange, serving)
    guard case .respond(let local) = verdict, local.status == .notModified else { return verdict }
    var request = exchange.request
    request.fields = HeaderFields(request.fields.filter { $0.name != "if-none-match" })
    var plain = RequestState(
      id: exchange.id, request: request, info: exchange.info, arrived: exchange.arrived)
    (plain.user, plain.isFresh) = (exchange.user, true)
    return try NonResourceHandler.handleRequest(&plain, serving)
  }

  // MARK: - Merging

  private static func mergedDocument(_ text: Bytes, at parts: [String], _ apis: [ExtensionAPI])
    -> JSONValue
  {
    var local = (try? JSONValue(untrusted: text))?.object ?? JSONObject()
    if parts[0] == "openapi" {
      local.editMember("paths") { paths in
        for api in apis {
          let path = api.spec.name.path
          paths[path] = api.openAPIQuery.map {
            ["serverRelativeURL": .string("/openapi/v3/\(path)\($0)")]
          }
        }
      }
    } else if parts.count == 2 {
      (local["kind"], local["apiVersion"]) = ("APIGroup", "v1")
      addLegacyVersions(apis.filter { $0.spec.name.group == parts[1] }, to: &local)
    } else if let groups = local["groups"]?.array {
      local["groups"] = mergedGroups(groups, apis, name: { $0["name"] }, add: addLegacyVersions)
    } else {
      let groups = local["items"]?.array ?? []
      local["items"] = mergedGroups(
        groups, apis, name: { $0["metadata"]?["name"] }, add: addAggregatedVersions)
    }
    return .object(local)
  }

  /// Appends new groups after the local ones, so that they never take over a name such as `pods`.
  private static func mergedGroups(
    _ local: [JSONValue], _ apis: [ExtensionAPI], name: (JSONValue) -> JSONValue?,
    add: ([ExtensionAPI], inout JSONObject) -> Void
  ) -> JSONValue {
    var groups = local
    let byGroup = Dictionary(grouping: apis, by: \.spec.name.group)
    let ranked = byGroup.map { (-($1.map(\.spec.groupPriority).max() ?? 0), $0) }.sorted(by: <)
    for (_, group) in ranked {
      let position = groups.firstIndex { name($0)?.string == group } ?? groups.count
      var object = position < groups.count ? groups[position].object ?? JSONObject() : JSONObject()
      add(byGroup[group] ?? [], &object)
      groups.replaceSubrange(position..<min(position + 1, groups.count), with: [.object(object)])
    }
    return .array(groups)
  }

  private static func addLegacyVersions(_ apis: [ExtensionAPI], to group: inout JSONObject) {
    let versions = versions(of: group, apis) { api in
      let name = api.spec.name
      return [
        "groupVersion": .string("\(name.group)/\(name.version)"), "version": .string(name.version),
      ]
    }
    group["name"] = apis.first.map { .string($0.spec.name.group) }
    (group["versions"], group["preferredVersion"]) = (.array(versions), versions.first)
  }

  private static func addAggregatedVersions(_ apis: [ExtensionAPI], to group: inout JSONObject) {
    group["metadata"] = apis.first.map {
      ["name": .string($0.spec.name.group)]
    }
    group["versions"] = .array(
      versions(of: group, apis) { api in
        [
          "version": .string(api.spec.name.version), "resources": .array(api.resources),
          "freshness": api.availability == .passed ? "Current" : "Stale",
        ]
      })
  }

  /// Returns a group's versions, the preferred one first. An extension version replaces the local
  /// one.
  private static func versions(
    of group: JSONObject, _ apis: [ExtensionAPI], _ entry: (ExtensionAPI) -> JSONValue
  ) -> [JSONValue] {
    let local = (group["versions"]?.array ?? []).filter { version in
      !apis.contains { $0.spec.name.version == version["version"]?.string }
    }
    let all = local.map { (localPriority, $0) } + apis.map { ($0.spec.versionPriority, entry($0)) }
    return all.map { (rank: [$0] + versionPriority($1["version"]?.string ?? ""), entry: $1) }
      .sorted { $1.rank.lexicographicallyPrecedes($0.rank) }.map(\.entry)
  }

  /// A higher rank is preferred: `v2`, `v1`, `v2beta1`, `v1beta2`, `v1alpha1`, then other names.
  private static func versionPriority(_ version: String) -> [Int64] {
    let suffix = version.dropFirst().filter { !$0.isNumber }
    let numbers = version.split { !$0.isNumber }.compactMap { Int64($0) }
    guard version.hasPrefix("v"), let stability = ["alpha", "beta", ""].firstIndex(of: suffix),
      numbers.count == (suffix.isEmpty ? 1 : 2)
    else { return [] }
    return [Int64(stability)] + numbers
  }
}
