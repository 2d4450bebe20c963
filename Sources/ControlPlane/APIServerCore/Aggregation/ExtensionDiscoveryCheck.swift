import Base
import HTTP
import JSON
import Objects
import ReconcilerKit

/// A discovery check of an extension API server. The API is available if one of a few endpoints
/// responds.
struct ExtensionDiscoveryCheck: Sendable {
  let spec: ExtensionAPI.Spec
  /// Two calls for each endpoint: one for its resources, and one for its list of OpenAPI documents.
  private(set) var requests: [ExtensionServerRequest] = []

  private static let endpointSampleCount = 4
  private static let timeout = Duration.seconds(5)
  /// The maximum length of a server's error message in the condition.
  private static let reasonCountMax = 256

  /// Throws if the Service has no endpoint.
  init(_ api: ExtensionAPI, in view: ClusterView, random: inout PRNG) throws(APIServiceAvailability)
  {
    spec = api.spec
    var sampled: [ExtensionServerRequest] = []
    for _ in 0..<Self.endpointSampleCount {
      var call = try api.makeCall("/" + spec.name.path, in: view, random: &random)
      (call.call.method, call.call.timeout) = ("GET", Self.timeout)
      call.call.fields = [
        "accept": "application/json", "x-remote-user": "system:kube-aggregator",
        "x-remote-group": "system:masters",
      ]
      if !sampled.contains(call) { sampled.append(call) }
    }
    for var call in sampled.sorted(by: { $0.call.address ?? "" < $1.call.address ?? "" }) {
      requests.append(call)
      call.call.target = "/openapi/v3"
      requests.append(call)
    }
  }

  /// A failing server keeps its previous resources.
  func apply(_ outcomes: [OutboundCall.Outcome], to api: inout ExtensionAPI) {
    for index in stride(from: 0, to: outcomes.count - 1, by: 2) {
      guard let list = Self.parseJSONBody(outcomes[index]) else { continue }
      api.availability = .passed
      api.resources = DiscoveryResourceConverter.aggregatedResources(
        list["resources"]?.array ?? [], of: spec.name)
      let address = Self.parseJSONBody(outcomes[index + 1])?["paths"]?[spec.name.path]
      api.openAPIQuery = address?["serverRelativeURL"]?.string.map { String($0.drop { $0 != "?" }) }
      return
    }
    let reason =
      switch outcomes.first {
      case .failed(let text): String(text.prefix(Self.reasonCountMax))
      case .responded(let response) where response.status != .ok:
        "bad status: \(response.status.rawValue)"
      case .responded, nil: "the response is not valid JSON"
      }
    let url = "https://\(spec.service.host):\(spec.service.port)/\(spec.name.path)"
    api.availability = .unavailable(
      "FailedDiscoveryCheck", "failing or missing response from \(url): \(reason)")
    api.openAPIQuery = nil
  }

  private static func parseJSONBody(_ outcome: OutboundCall.Outcome) -> JSONValue? {
    guard case .responded(let response) = outcome, response.status == .ok else { return nil }
    return try? JSONValue(untrusted: response.body)
  }
}

/// Turns the entries of an APIResourceList into those of aggregated discovery.
///
/// Only fields of the correct type are copied, because one invalid field would make the cluster's
/// entire discovery unreadable for typed clients.
enum DiscoveryResourceConverter {
  static func aggregatedResources(_ entries: [JSONValue], of api: ExtensionAPI.Name) -> [JSONValue]
  {
    var resources: [JSONObject] = []
    var indexes: [Substring: Int] = [:]
    var subresources: [Int: [JSONValue]] = [:]
    for entry in entries {
      let parts = entry["name"]?.string?.split(byte: "/", maxSplits: 1) ?? []
      guard let plural = parts.first else { continue }
      let position = indexes[plural] ?? resources.count
      indexes[plural] = position
      if position == resources.count {
        resources.append(JSONObject([.init(name: "resource", value: .string(String(plural)))]))
        // A subresource may be listed without its resource, as in the custom metrics API.
        fillResourceFields(
          &resources[position], by: ["namespaced": entry["namespaced"] ?? false], api)
      }
      guard parts.count == 2 else {
        fillResourceFields(&resources[position], by: entry, api)
        continue
      }
      subresources[position, default: []].append([
        "subresource": .string(String(parts[1])), "responseKind": responseKind(entry, api),
        "verbs": stringList(entry["verbs"]),
      ])
    }
    for (position, found) in subresources { resources[position]["subresources"] = .array(found) }
    return resources.map(JSONValue.object)
  }

  private static func fillResourceFields(
    _ resource: inout JSONObject, by entry: JSONValue, _ api: ExtensionAPI.Name
  ) {
    resource["responseKind"] = entry["kind"] == nil ? nil : responseKind(entry, api)
    resource["scope"] = entry["namespaced"] == true ? "Namespaced" : "Cluster"
    resource["singularResource"] = .string(entry["singularName"]?.string ?? "")
    resource["verbs"] = stringList(entry["verbs"])
    for name in ["shortNames", "categories"] { resource[name] = entry[name].map(stringList) }
  }

  private static func responseKind(_ entry: JSONValue, _ api: ExtensionAPI.Name) -> JSONValue {
    [
      "group": .string(entry["group"]?.string ?? api.group),
      "version": .string(entry["version"]?.string ?? api.version),
      "kind": .string(entry["kind"]?.string ?? ""),
    ]
  }

  private static func stringList(_ list: JSONValue?) -> JSONValue {
    .strings((list?.array ?? []).compactMap(\.string))
  }
}
