import Base
import CLICore
import Cluster
import ClusterCore
import CommandKit
import Daemons
import DockerCore
import EventLoop
import JSON
import KubeClient
import Linux
import NetworkModel
import Objects
import ReconcilerKit
import Reconcilers
import Registry
import Schemas

extension Command {
  static let why = Command(
    "why", summary: "Explain why an object is not ready, and how to fix it.", operands: .objects
  ) {
    var flags = ObjectCommand.makeFlags("why", operands: "(NAME | KIND/NAME... | KIND NAME...)")
    flags.declare(
      "all", .boolean,
      help: "for a pod, also show the scheduler's result for each node: a score or a reason "
        + "for rejection")
    flags.declareSchedulerConfigFlag()
    return flags
  } run: { flags, arguments in
    ObjectCommand.run(flags, arguments) { values, client, loop in
      try await WhyCommandRunner(client: client, values: values, loop: loop).run()
    }
  }
}

/// One run of `keelson why`: reads the objects and prints an explanation for each.
private struct WhyCommandRunner {
  let client: ObjectClient
  let values: FlagValues
  let loop: EventLoop

  /// The kinds that are searched for a name without a kind.
  private static let commonKinds: [Kind] = [
    .deployment, .statefulSet, .daemonSet, .job, .pod, .service, .ingress, .persistentVolumeClaim,
    .node,
  ]

  /// Returns 1 if a named object does not exist.
  func run() async throws -> Int32 {
    var code: Int32 = 0
    var health: ObjectHealthQuery?
    for key in try await targetKeys() {
      guard let object = try await client.object(key)?.withKindName(as: key.kind) else {
        printError(
          "Error from server (NotFound): \(WriteRejection.notFound(key.kind, name: key.name))")
        if key.kind == .pod {
          printError(
            "If the pod was deleted in the last 24 hours, view its logs and exit codes with: "
              + "keelson gone \(key.name) -n \(key.namespace)")
        }
        code = 1
        continue
      }
      let diagnosis = try await client.diagnose(
        object, schedulerFile: values.nonEmptyText("scheduler-config"))
      printOutput(diagnosis.sentence)
      if ObjectHealthQuery.kinds.contains(key.kind), let directory = client.directory?.path {
        if health == nil { health = await ObjectHealthQuery(directory: directory, loop: loop) }
        for line in health?.findingLines(about: object) ?? [] { printOutput(line) }
      }
      // Skip bound claims, because their problems come from their node, and not from a change to an
      // object.
      if diagnosis.hasCause, object.json["status"]?["phase"] != "Bound",
        let change = await lastChange(before: object)
      {
        printOutput(CommandOutput.formatLastChange(change))
      }
      if values.boolean("all"), !diagnosis.details.isEmpty {
        printOutput("\n" + diagnosis.details, terminator: "")
      }
    }
    return code
  }

  /// Returns nil on any error, because `why` must also work without the cluster history.
  private func lastChange(before failing: StoredObject) async -> JSONValue? {
    try? await LastChangeFinder(objects: client, client: client.api).findLastChange(for: failing)
  }

  private func targetKeys() async throws -> [ObjectKey] {
    let namespace = client.namespace
    let examples = "as in 'keelson why pod/web' or 'keelson why deploy/web'"
    guard let first = values.operands.first else {
      throw ObjectCommandError("error: specify an object, \(examples)")
    }
    guard values.operands.count == 1, !first.contains(byte: "/") else {
      return try await client.parseResourceArgument(values.operands).keys(in: namespace)
    }
    var found: [ObjectKey] = []
    for kind in Self.commonKinds {
      let candidate = ObjectKey(kind, namespace: kind.isNamespaced ? namespace : "", name: first)
      do {
        if try await client.object(candidate) != nil { found.append(candidate) }
      } catch let rejection as WriteRejection where rejection.code == 403 && candidate.kind != .pod
      {}
    }
    guard found.isEmpty else { return found }
    throw ObjectCommandError(
      "error: no workload, pod, Service, Ingress, PVC or node is named \"\(first)\" in namespace "
        + "\(namespace), or you may not read it; use -n for another namespace, or specify the "
        + "kind, \(examples)")
  }

}

extension FlagSet {
  mutating func declareSchedulerConfigFlag() {
    declare(
      "scheduler-config", .text,
      help: "scheduler configuration file (default: the file that this cluster uses)")
  }
}
