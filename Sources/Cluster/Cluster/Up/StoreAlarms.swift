import Base
import ClusterCore
import CommandKit
import StoreClient

/// Prints the store's active alarms, each with its fix.
enum StoreAlarms {
  static func alarmsText(_ members: [MemberHealth], startCommand: String) -> String {
    StoreHealth(members: members, startCommand: startCommand).alarms.map { "\n" + $0.text }.joined()
  }

  /// Runs `body`. If it fails, prints the active alarms, which are the likely cause.
  static func printingAlarmsOnFailure(_ access: StoreClientFactory, _ body: () async throws -> Void)
    async throws
  {
    do {
      try await body()
    } catch {
      let client = try access.client(timeout: .seconds(1))
      var member = MemberHealth(name: "", host: "", url: "")
      // Callers report an unreachable store themselves.
      if let status = try? await client.status() { member.update(from: status) }
      await client.close()
      let alarms = alarmsText([member], startCommand: access.plan.startCommand)
      if !alarms.isEmpty { printError(alarms) }
      throw error
    }
  }
}
