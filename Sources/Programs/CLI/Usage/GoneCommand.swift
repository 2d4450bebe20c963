import Base
import CLICore
import ClusterCore
import CommandKit
import KubeClient
import KubeClientCore
import Linux
import Objects
import PodHistory

extension Command {
  static let gone = Command(
    "gone", summary: "Show the logs, exit codes and events of deleted pods."
  ) {
    var flags = FlagSet.reportFlags("gone", operands: "[POD | KIND/OWNER]", isNamespaced: true)
    flags.declare(
      "limit", .text,
      help: "maximum number of pods to show (default 500, or 5 if you specify a pod name)")
    return flags
  } runAsync: { values, loop in
    try await showDeletedPods(values, by: values.apiClient(loop: loop))
  }

  /// Returns 1 if there is no record of a named pod.
  private static func showDeletedPods(_ values: FlagValues, by client: APIClient) async throws
    -> Int32
  {
    let query = try DeletedPodQuery(values, namespace: values.selectedNamespace(of: client))
    guard let response = try await client.get(query.apiTarget), let list = DeletedPodList(response)
    else {
      throw CommandError(
        "cannot list deleted pods: this version of the API server does not support 'keelson gone'",
        advice: "upgrade the cluster; see `keelson help upgrades`")
    }
    let scope = query.namespace.isEmpty ? "any namespace" : "the namespace \(query.namespace)"
    let now = Machine.wallTime()
    guard !query.name.isEmpty else {
      let report = CommandOutput.listReport(
        list, showsNamespaces: query.namespace.isEmpty, now: now)
      try values.printReport(
        report, ifEmpty: "No matching pods were deleted from \(scope) in the last 24 hours.")
      return 0
    }
    let emptyMessage = "No pod \"\(query.name)\" was deleted from \(scope) in the last 24 hours."
    try values.printReport(.detailReport(list, now: now), ifEmpty: emptyMessage)
    return list.pods.isEmpty ? 1 : 0
  }
}

extension DeletedPodQuery {
  fileprivate init(_ values: FlagValues, namespace: String) throws(InvalidFlagError) {
    var parameters = ["labelSelector": values.text("selector")]
    if values.isGiven("limit") { parameters["limit"] = values.text("limit") }
    var name = try values.optionalOperand()
    if name.contains(byte: "/") {
      let parts = name.split(byte: "/").map(String.init)
      guard parts.count == 2 else { throw InvalidFlagError("expected KIND/NAME, not \"\(name)\"") }
      // A custom kind must be given by its kind name, because its definition may also have been
      // deleted.
      let kind = ResourceTable.kubernetes.resource(named: parts[0])?.kind.name ?? parts[0]
      name = kind == "Pod" ? parts[1] : ""
      if name.isEmpty { parameters["owner"] = "\(kind)/\(parts[1])" }
    }
    guard name.isEmpty || !namespace.isEmpty else {
      throw InvalidFlagError("a pod name cannot be combined with -A; specify its namespace with -n")
    }
    do {
      try self.init(namespace: namespace, name: name) { parameters[$0] }
    } catch {
      throw InvalidFlagError(error.message)
    }
  }
}
