import EtcdAPI
import JSON
import StoreClient

/// Queries the status of each store member, over connections that stay open between requests.
actor MemberStatusCache {
  private let store: StoreClient
  private let connect: @Sendable ([String]) throws -> StoreClient
  /// The clients, by member URLs.
  private var clients: [[String]: StoreClient] = [:]

  init(store: StoreClient, connect: @escaping @Sendable ([String]) throws -> StoreClient) {
    self.store = store
    self.connect = connect
  }

  /// Returns a row for each member, in no particular order. It does not need quorum.
  func statusRows() async throws -> JSONValue {
    let members = try await store.memberList(linearizable: false).members
    for urls in Set(clients.keys).subtracting(members.map(\.clientURLs)) {
      await clients.removeValue(forKey: urls)?.close()
    }
    // Query all members concurrently, so that their indexes are comparable.
    let rows = await withTaskGroup(of: JSONValue.self) { group in
      for member in members { group.addTask { await self.statusRow(of: member) } }
      var rows: [JSONValue] = []
      for await row in group { rows.append(row) }
      return rows
    }
    return ["members": .array(rows)]
  }

  private func statusRow(of member: Member) async -> JSONValue {
    var row = JSONObject()
    row["id"] = .string(String(member.id, radix: 16))
    row["name"] = .string(member.name)
    row["urls"] = .array(member.clientURLs.map(JSONValue.string))
    row["isLearner"] = .bool(member.isLearner)
    guard !member.clientURLs.isEmpty else {
      row["failure"] = "the member has been added but has not started yet"
      return .object(row)
    }
    do {
      let client = try clients[member.clientURLs] ?? connect(member.clientURLs)
      clients[member.clientURLs] = client
      row["status"] = Self.json(of: try await client.status())
    } catch StoreError.timedOut(let cause) {
      row["failure"] = .string("the member is not responding" + (cause.map { ": \($0)" } ?? ""))
    } catch {
      row["failure"] = .string("\(error)")
    }
    return .object(row)
  }

  private static func json(of status: StatusResponse) -> JSONValue {
    [
      "leader": .string(String(status.leader, radix: 16)),
      "term": .number(JSONNumber(status.raftTerm)),
      "committed": .number(JSONNumber(status.raftIndex)),
      "applied": .number(JSONNumber(status.raftAppliedIndex)),
      "revision": .number(JSONNumber(status.header?.revision ?? 0)),
      "bytes": .number(JSONNumber(status.dbSize)),
      "errors": .array(status.errors.map(JSONValue.string)),
    ]
  }
}
