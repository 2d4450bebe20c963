import Base
import CLICore
import Cluster
import CommandKit
import Daemons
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
    "why", summary: "Explain why an object is not ready, and how to fix it.",
    operands: .objects
  ) {
    var flags = ObjectCommand.flags("why", operands: "(NAME | KIND/NAME... | KIND NAME...)")
    flags.declare(
      "all", .boolean,
      help: "for a pod, also show the scheduler's result for each node: a score or a reason "
        + "for rejection")
    flags.declareSchedulerFile()
    return flags
  } run: { flags, arguments in
    ObjectCommand.run(flags, arguments) { values, access, loop in
      try await WhyRun(access: access, values: values, loop: loop).run()
    }
  }
}

/// One run of `keelson why`: reads the objects and prints an explanation for each.
private struct WhyRun {
  let access: ObjectAccess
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
    var health: HealthQuery?
    for key in try await keys() {
      guard let object = try await access.object(key)?.named(as: key.kind) else {
        printError("Error from server (NotFound): \(Rejection.notFound(key.kind, name: key.name))")
        if key.kind == .pod {
          printError(
            "If the pod was deleted in the last 24 hours, view its logs and exit codes with: "
              + "keelson gone \(key.name) -n \(key.namespace)")
        }
        code = 1
        continue
      }
      let explanation = try await access.explanation(
        of: object, scheduling: try values.scheduling())
      printOutput(explanation.sentence)
      if HealthQuery.kinds.contains(key.kind), !values.isGiven("endpoints") {
        if health == nil {
          health = await HealthQuery(directory: access.admission?.directory, loop: loop)
        }
        for line in health?.lines(about: object) ?? [] { printOutput(line) }
      }
      // A bound claim fails for reasons on its node, and not because of a change.
      if explanation.chain.count > 1 || explanation.suggestion != nil,
        object.json["status"]?["phase"] != "Bound",
        let change = await lastChange(before: object)
      {
        printOutput(CommandReport.lastChange(change))
      }
      if values.boolean("all"), !explanation.details.isEmpty {
        printOutput("\n" + explanation.details, terminator: "")
      }
    }
    return code
  }

  /// Returns nil on any error, because `why` must also work while no API server runs.
  private func lastChange(before failing: StoredObject) async -> JSONValue? {
    guard let directory = access.admission?.directory,
      let client = try? APIClient(kubeconfig: directory + "/kubeconfig", loop: loop)
    else { return .none }
    return try? await LastChange(access: access, client: client).find(for: failing)
  }

  private func keys() async throws -> [ObjectKey] {
    let namespace = values.text("namespace")
    func key(_ kind: Kind, _ name: String) -> ObjectKey {
      ObjectKey(kind, namespace: kind.isNamespaced ? namespace : "", name: name)
    }
    let examples = "as in 'keelson why pod/web' or 'keelson why deploy/web'"
    guard let first = values.operands.first else {
      throw ObjectFailure("error: specify an object, \(examples)")
    }
    guard values.operands.count == 1, !first.contains(byte: "/") else {
      return try await access.argument(values.operands).objects.map { key($0.kind, $0.name) }
    }
    let candidates = Self.commonKinds.map { key($0, first) }
    let view = try await access.view(of: candidates)
    let found = candidates.filter { view[$0] != nil }
    guard found.isEmpty else { return found }
    throw ObjectFailure(
      "error: no workload, pod, Service, Ingress, PVC or node is named \"\(first)\" in namespace "
        + "\(namespace); use -n for another namespace, or specify the kind, \(examples)")
  }

}

extension FlagSet {
  mutating func declareSchedulerFile() {
    declare(
      "scheduler-config", .text,
      help: "scheduler configuration file (default: the file that this cluster uses)")
  }
}

extension FlagValues {
  func scheduling() throws -> SchedulerConfiguration {
    do {
      let defaultFile = ClusterDirectory.defaultPath + ClusterDirectory.schedulerFileName
      let usesDefault = !isGiven("scheduler-config") && !isGiven("endpoints")
      return usesDefault && Files.exists(defaultFile)
        ? try SchedulerConfiguration(file: defaultFile)
        : try schedulerConfiguration("scheduler-config")
    } catch {
      throw ObjectFailure("error: \(error.message)")
    }
  }
}
