import Base
import CLICore
import ClusterHistory
import CommandKit
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import Reconcilers
import Registry
import StoreClient

extension Command {
  static let plan = Command(
    "plan", summary: "Predict what applying manifests would do, without writing."
  ) {
    var flags = ObjectCommand.flags("plan", operands: "(-f FILE | -k DIR)")
    ObjectCommand.declareFiles(&flags)
    flags.declareApplyMode()
    flags.declareSchedulerFile()
    flags.declareReportOutput()
    return flags
  } run: { flags, arguments in
    ObjectCommand.run(flags, arguments) { values, access, loop in
      let mode = try values.applyMode(of: "plan")
      let manifests = try await ManifestFiles(values: values, loop: loop).read(access)
      let apply = ManifestApply(
        registry: try await access.clusterRegistry(), mode: mode,
        fieldManager: values.givenText("field-manager"))
      let (view, revision) = try await access.snapshot()
      let forecast = Forecast(
        of: manifests, by: apply, in: view, at: revision, scheduling: try values.scheduling(),
        context: ObjectAccess.context())
      try values.show(.plan(forecast.json), ifEmpty: "No changes.")
      return forecast.problems.isEmpty ? 0 : 1
    }
  }
}

extension ObjectAccess {
  /// Reads what a forecast needs, at one revision.
  fileprivate func snapshot() async throws -> (view: ClusterView, revision: Int64) {
    let (objects, revision) = try await list(Collection.registry.prefix, skipsUnreadable: true)
    var view = ClusterView(objects.filter { $0.objectKey?.kind != .event })
    let nodes = Set(
      view.objects(.persistentVolume).compactMap { $0.meta.annotations["keelson.dev/node"] })
    for prefix in [Collection.allocations.prefix]
      + nodes.map({ Bytes("/nodes/\($0)/desired/volumes/") })
    {
      for object in try await list(prefix, at: revision, skipsUnreadable: true).objects {
        _ = view.put(object)
      }
    }
    return (view, revision)
  }
}

extension Forecast {
  fileprivate var problems: [String] {
    var problems = refusals.map(\.description) + rejections.map { "\($0.key.title): \($0.message)" }
    if isIncomplete { problems.append("the plan is incomplete, because too many pods change") }
    for workload in workloads {
      problems += workload.pending.sorted(by: <).map { reason, count in
        "\(workload.key.title): \(count == 1 ? "1 pod stays" : "\(count) pods stay") Pending: \(reason)"
      }
    }
    return problems + unservedServices.map { "\($0.title): loses all of its endpoints" }
  }

  fileprivate var json: JSONValue {
    let changes = changes.map { change -> JSONValue in
      let fields = change.old.map { FieldChange.declared(from: $0, to: change.new) } ?? []
      return [
        "object": .string(change.key.reference), "namespace": .string(change.key.namespace),
        "action": change.old == nil ? "create" : "update",
        "fields": .array(fields.map { $0.json(of: change.key.kind) }),
      ]
    }
    let workloads = workloads.map { workload -> JSONValue in
      [
        "object": .string(workload.key.reference), "namespace": .string(workload.key.namespace),
        "stopped": .strings(workload.stopped), "started": .number(Int64(workload.startedCount)),
        "pending": .number(Int64(workload.pending.values.reduce(0, +))),
      ]
    }
    let interruptions = interruptedServices.map {
      "\($0.title): has no endpoints until new pods are ready"
    }
    return [
      "changes": .array(changes), "unchanged": .number(Int64(unchangedCount)),
      "workloads": .array(workloads), "problems": .strings(problems),
      "warnings": .strings(warnings + interruptions), "unknowns": .strings(unknowns),
    ]
  }
}

extension ObjectKey {
  fileprivate var title: String { reference + (namespace.isEmpty ? "" : " -n \(namespace)") }
}
