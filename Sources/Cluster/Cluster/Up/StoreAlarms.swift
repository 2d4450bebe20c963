import Base
import CommandKit
import EtcdAPI
import StoreClient

/// The store's active alarms, each with its fix.
struct StoreAlarms {
  private var messages: [String] = []

  var isEmpty: Bool { messages.isEmpty }
  var text: String { messages.map { "\n\($0)\n" }.joined() }

  /// Runs `body`. If it fails, prints the active alarms, which are the likely cause.
  static func explainingFailure(_ access: StoreAccess, _ body: () async throws -> Void) async throws
  {
    do {
      try await body()
    } catch {
      var alarms = StoreAlarms()
      let client = try access.client(timeout: .seconds(1))
      await alarms.add(from: client)
      await client.close()
      if !alarms.isEmpty { complain(alarms.text) }
      throw error
    }
  }

  /// Adds the alarms of any member that responds.
  mutating func add(from client: StoreClient) async {
    // Callers report an unreachable store themselves.
    if let status = try? await client.status() { add(from: [status]) }
  }

  /// Adds the alarms in status responses. Unlike the alarm list, these need no quorum.
  mutating func add(from statuses: [StatusResponse]) {
    var seen: Set<String> = []
    for status in statuses {
      // The format is etcd's: "memberID:7 alarm:NOSPACE ".
      for error in status.errors where seen.insert(error).inserted {
        let words = error.split(byte: " ").map(String.init)
        guard let alarm = words.last?.removingPrefix("alarm:") else { continue }
        let member = words.first?.removingPrefix("memberID:").flatMap { UInt64($0) } ?? 0
        messages.append(Self.message(alarm, member: String(member, radix: 16), status))
      }
    }
  }

  private static func message(_ alarm: String, member: String, _ status: StatusResponse) -> String {
    switch alarm {
    case "NOSPACE":
      """
      Alarm NOSPACE: the store uses \(status.dbSize) of \(status.dbSizeQuota) bytes. \
      Objects cannot be created or changed.
        -> delete objects, then compact to the newest revision \
      (now: keelson store compact \(status.header?.revision ?? 0))
        -> or raise the quota on each store host: keelson up --quota-backend-bytes BYTES
        The alarm clears below 95 % of the quota, or with: keelson store alarm disarm
      """
    case "CORRUPT":
      """
      Alarm CORRUPT: the data of store member \(member) is damaged. Its log has the details.
        -> the member repairs itself from the others, which clears the alarm; check its disk
        -> if the alarm stays: keelson help corruption
      """
    default:
      """
      Alarm \(alarm) on store member \(member).
        -> check that member's log, then run: keelson store alarm disarm
      """
    }
  }
}
