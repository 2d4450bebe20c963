import Base
import ClusterCore
import CommandKit
import EventLoop
import HTTP
import JSON
import Transport

/// Reads all stored objects through the temporary API server of `keelson restore --rehearse`.
struct TestRestoreObjectReader {
  private(set) var count = 0
  /// The bound claims, as `NAMESPACE/NAME`, and their PersistentVolumes.
  private(set) var claims: [(name: String, volume: String)] = []
  /// The custom resources that cannot be read without pods.
  private(set) var skipped: [String] = []
  private let probe: ReadinessProbe
  private let server: ClusterAPIServer

  private static let pageSize = 200
  /// The API groups to skip. `metrics.k8s.io` stores nothing, and `events.k8s.io` serves the same
  /// Events as the core group.
  private static let derivedGroups = ["metrics.k8s.io", "events.k8s.io"]

  init(plan: ClusterPlan, directory: ClusterDirectory, loop: EventLoop) throws {
    guard let server = plan.apiServers.first else {
      throw CommandError("cluster.json in the backup has no API server")
    }
    self.server = server
    probe = try ReadinessProbe(plan: plan, directory: directory, loop: loop, bodyBytesMax: 1 << 30)
  }

  mutating func readAll() async throws {
    let aggregated = try await list("/apis/apiregistration.k8s.io/v1/apiservices") {
      $0["spec"]?["service"]?.object == nil ? nil : $0["spec"]?["group"]?.string
    }
    let definitions = try await list("/apis/apiextensions.k8s.io/v1/customresourcedefinitions") {
      $0
    }
    for definition in definitions { try await readCustomResources(definition) }
    let custom = Set(definitions.compactMap { $0["metadata"]?["name"]?.string })
    try await readResources(group: "", at: "/api/v1", except: custom)
    for group in try await getJSON("/apis")["groups"]?.array ?? [] {
      guard let name = group["name"]?.string, !(Self.derivedGroups + aggregated).contains(name),
        let version = group["preferredVersion"]?["groupVersion"]?.string
      else { continue }
      try await readResources(group: name, at: "/apis/" + version, except: custom)
    }
    claims = try await list("/api/v1/persistentvolumeclaims") { claim in
      let name = ["namespace", "name"].compactMap { claim["metadata"]?[$0]?.string }
      return claim["spec"]?["volumeName"]?.string.map { (name.joined(separator: "/"), $0) }
    }
    let unreadable = try await probe.readFaultMetrics(of: server).unreadableKeys
    guard unreadable == 0 else {
      throw CommandError("the API server cannot decode \(unreadable) of the stored keys")
    }
  }

  private mutating func readResources(group: String, at path: String, except custom: Set<String>)
    async throws
  {
    for resource in try await getJSON(path)["resources"]?.array ?? [] {
      // Only stored resources can be watched.
      guard let name = resource["name"]?.string, !name.contains(byte: "/"),
        resource["verbs"]?.array?.contains("watch") == true, !custom.contains("\(name).\(group)")
      else { continue }
      count += try await list("\(path)/\(name)") { _ in true }.count
    }
  }

  /// Reads the custom resources in their storage version if possible, which needs no conversion.
  private mutating func readCustomResources(_ definition: JSONValue) async throws {
    let (spec, conditions) = (definition["spec"], definition["status"]?["conditions"]?.array ?? [])
    let served = (spec?["versions"]?.array ?? []).filter { $0["served"]?.bool == true }
    let version = served.first { $0["storage"]?.bool == true } ?? served.first
    guard conditions.contains(where: { $0["type"] == "Established" && $0["status"] == "True" }),
      let version = version?["name"]?.string, let group = spec?["group"]?.string,
      let plural = spec?["names"]?["plural"]?.string
    else { return }
    do {
      count += try await list("/apis/\(group)/\(version)/\(plural)") { _ in true }.count
    } catch is CommandError where spec?["conversion"]?["strategy"] == "Webhook" {
      skipped.append("\(plural).\(group)")
    }
  }

  /// Reads a collection page by page, and keeps only what `extract` returns.
  private func list<Value>(_ path: String, extract: (JSONValue) -> Value?) async throws -> [Value] {
    var (values, token): ([Value], String) = ([], "")
    repeat {
      let page = try await getJSON(path, query: "?limit=\(Self.pageSize)&continue=\(token)")
      values += (page["items"]?.array ?? []).compactMap(extract)
      token = page["metadata"]?["continue"]?.string ?? ""
    } while !token.isEmpty
    return values
  }

  private func getJSON(_ path: String, query: String = "") async throws -> JSONValue {
    let response = try await probe.http.send(
      "GET", URL(server.url + path + query), timeout: .seconds(120))
    if response.status == .ok, let body = response.body.json { return body }
    let reason = response.body.json?["message"]?.string ?? "HTTP status \(response.status.rawValue)"
    throw CommandError("cannot read \(path): \(reason)")
  }
}
