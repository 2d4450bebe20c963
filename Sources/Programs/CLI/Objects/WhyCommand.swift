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
      help: "also show why the scheduler rejects each node or, if the pod fits, each node's score")
    flags.declare(
      "scheduler-config", .text, help: "scheduler configuration file (default: this cluster's)")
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
            "If it was deleted in the last day, run: keelson gone \(key.name) -n \(key.namespace)")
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
    let usage = "specify an object, as in 'keelson why pod/web' or 'keelson why deploy/web'"
    guard let first = values.operands.first else { throw ObjectFailure("error: " + usage) }
    guard values.operands.count == 1, !first.contains(byte: "/") else {
      return try await access.argument(values.operands).objects.map { key($0.kind, $0.name) }
    }
    let candidates = Self.commonKinds.map { key($0, first) }
    let view = try await access.view(of: candidates)
    let found = candidates.filter { view[$0] != nil }
    guard found.isEmpty else { return found }
    throw ObjectFailure(
      "error: no workload, pod, Service, Ingress, PVC or node is named \"\(first)\" in namespace "
        + "\(namespace); use -n for another namespace, or \(usage)")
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
