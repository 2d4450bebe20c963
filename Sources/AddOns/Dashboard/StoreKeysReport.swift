import APIServerCore
import Base
import EtcdAPI
import JSON
import Registry
import StoreClient

/// The responses of `/page/api/keys`, with which the dashboard browses the store.
struct StoreKeysReport: Sendable {
  let store: StoreClient

  private static let roots = [
    "/nodes/", "/registry/", "/allocations/", "/election/", "/network/policy/",
  ]
  private static let pageSize: Int64 = 100

  /// Returns the value of `?key=`, or one page of the keys with `?prefix=` that follow `?after=`.
  func json(for context: DashboardRequest) async throws -> JSONValue {
    // Require permission to list all resources. The keys hold objects of every kind, so authorizing
    // only the URL path would bypass RBAC.
    try context.requirePermission(
      AccessAttributes(verb: "list", .resource(.init(group: "*", plural: "*"))))
    let path = context.target["key"] ?? context.target["prefix"] ?? ""
    guard Self.roots.contains(where: { path.hasPrefix(bytes: $0) }) else {
      throw APIStatus(
        400, "BadRequest",
        "the key must start with one of \(Self.roots.joined(separator: ", ")); use 'keelson store get' for other keys"
      )
    }
    if context.target["key"] != nil { return try await entryJSON(path) }
    var request = RangeRequest()
    request.key = max(Bytes(path), context.target["after"].map { Bytes($0 + "\0") } ?? Bytes())
    request.rangeEnd = Bytes(Array(path.utf8) + [0xFF])
    (request.limit, request.keysOnly) = (Self.pageSize, true)
    let page = try await store.range(request)
    return ["keys": .array(page.kvs.map(Self.summaryJSON)), "more": .bool(page.more)]
  }

  private func entryJSON(_ key: String) async throws -> JSONValue {
    guard let entry = try await store.get(Bytes(key)) else {
      return ["key": .string(key), "isMissing": true]
    }
    var result = Self.summaryJSON(entry).object ?? JSONObject()
    let parts = key.split(byte: "/")
    // The stored configuration of an Ingress contains private keys and password hashes.
    if parts.starts(with: ["registry", "secrets"])
      || parts.dropFirst(2).starts(with: ["desired", "ingress"])
    {
      result["isHidden"] = true
    } else {
      result["value"] = (try? JSONValue(parsing: entry.value)) ?? .string(entry.value.text)
    }
    return .object(result)
  }

  private static func summaryJSON(_ entry: KeyValue) -> JSONValue {
    [
      "key": .string(entry.key.text), "revision": .number(JSONNumber(entry.modRevision)),
      "isLeased": .bool(entry.lease != 0),
    ]
  }
}
