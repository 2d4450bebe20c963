import Base
import CommandKit
import Daemons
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
    flags.declare(
      "scheduler-config", .text,
      help: "scheduler configuration file (default: the file that this cluster uses)")
    return flags
  } run: { flags, arguments in
    ObjectCommand.run(flags, arguments) { values, access, _ in
      try await WhyRun(access: access, values: values).run()
    }
  }
}

/// One run of `keelson why`: reads the objects and prints an explanation for each.
private struct WhyRun {
  let access: ObjectAccess
  let values: FlagValues

  /// The kinds that are searched for a name without a kind.
  private static let commonKinds: [Kind] = [
    .deployment, .statefulSet, .daemonSet, .job, .pod, .service, .ingress, .persistentVolumeClaim,
    .node,
  ]

  /// Returns 1 if a named object does not exist.
  func run() async throws -> Int32 {
    var code: Int32 = 0
    for key in try await keys() {
      guard let object = try await access.object(key)?.named(as: key.kind) else {
        complain("Error from server (NotFound): \(Rejection.notFound(key.kind, name: key.name))")
        if key.kind == .pod {
          complain(
            "If the pod was deleted in the last 24 hours, view its logs and exit codes with: "
              + "keelson gone \(key.name) -n \(key.namespace)")
        }
        code = 1
        continue
      }
      let explanation = try await access.explanation(of: object, scheduling: try scheduling())
      say(explanation.sentence)
      if values.boolean("all"), !explanation.details.isEmpty {
        say("\n" + explanation.details, terminator: "")
      }
    }
    return code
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

  private func scheduling() throws -> SchedulerConfiguration {
    do {
      let own = ClusterDirectory.defaultPath + ClusterDirectory.schedulerFileName
      let isOwn = !values.isGiven("scheduler-config") && !values.isGiven("endpoints")
      return isOwn && Files.exists(own)
        ? try SchedulerConfiguration(file: own)
        : try values.schedulerConfiguration("scheduler-config")
    } catch {
      throw ObjectFailure("error: \(error.message)")
    }
  }
}
