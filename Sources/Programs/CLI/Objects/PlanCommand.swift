import Base
import CLICore
import ClusterHistory
import CommandKit
import EtcdAPI
import ImageStoreCore
import JSON
import KubeClientCore
import Objects
import ReconcilerKit
import Reconcilers
import Registry
import StoreClient

extension Command {
  static let plan = Command(
    "plan", summary: "Predict what applying or deleting objects would do, without writing."
  ) {
    var flags = ObjectCommand.flags("plan", operands: "(-f FILE | -k DIR | --delete KIND/NAME...)")
    ObjectCommand.declareFiles(&flags)
    flags.declareApplyMode()
    flags.declare("delete", .boolean, help: "predict the deletion of the objects")
    flags.declare(
      "prune", .boolean, help: "also delete applied objects that match -l and are not in the files")
    flags.declare(
      "selector", letter: "l", .text, help: "with --prune: label selector, such as app=web")
    flags.declareSchedulerFile()
    flags.declareReportOutput()
    return flags
  } run: { flags, arguments in
    ObjectCommand.run(flags, arguments) { values, access, loop in
      let selector = try CommandKit.selector(values.text("selector"))
      guard values.boolean("prune") == (selector != nil),
        selector == nil || !values.boolean("delete")
      else { throw BadFlag("--prune and -l must be used together, and without --delete") }
      var files = ManifestFiles(values: values, loop: loop)
      files.namespace = values.contextNamespace
      let registry = try await access.clusterRegistry()
      var (writes, applied): ([Forecast.Write], Set<ObjectKey>) = ([], [])
      if values.boolean("delete") {
        writes = try await deletedKeys(values, files, access).map { .set($0, nil) }
      } else {
        let apply = ManifestApply(
          registry: registry, mode: try values.applyMode(of: "plan"),
          fieldManager: values.givenText("field-manager"))
        let manifests = ManifestApply.ordered(try await files.read(access))
        (writes, applied) = (manifests.map { .apply($0, by: apply) }, Set(manifests.map(\.key)))
      }
      let (view, revision) = try await access.snapshot()
      if let selector {
        writes += view.prunedObjects(matching: selector, keeping: applied).map { .set($0, nil) }
      }
      var settings = Forecast.Settings(registry: registry)
      settings.scheduling = try values.scheduling()
      settings.isValidImage = { (try? ImageReference($0)) != nil }
      let forecast = Forecast(
        of: writes, in: view, at: revision, settings: settings, context: ObjectAccess.context())
      try values.show(.plan(forecast.json), ifEmpty: "No changes.")
      return forecast.problems.isEmpty ? 0 : 1
    }
  }

  private static func deletedKeys(
    _ values: FlagValues, _ files: ManifestFiles, _ access: ObjectAccess
  )
    async throws -> [ObjectKey]
  {
    let usage = BadFlag("with --delete, specify either files or objects, such as deployment/web")
    guard ManifestFiles.isGiven(values) == values.operands.isEmpty else { throw usage }
    if values.operands.isEmpty { return try await files.read(access).map(\.key) }
    let named = try await access.argument(values.operands).objects
    guard !named.isEmpty else { throw usage }
    return named.map {
      ObjectKey($0.kind, namespace: $0.kind.isNamespaced ? files.namespace : "", name: $0.name)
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
  fileprivate var json: JSONValue {
    let changes = changes.map { change -> JSONValue in
      var fields: [FieldChange] = []
      if let old = change.old, let new = change.new {
        fields = FieldChange.declared(from: old, to: new)
      }
      return [
        "object": .string(change.key.reference), "namespace": .string(change.key.namespace),
        "action": change.old == nil ? "create" : change.new == nil ? "delete" : "update",
        "fields": .array(fields.map { $0.json(of: change.key.kind) }),
      ]
    }
    let json: JSONValue = ["changes": .array(changes), "unchanged": .number(Int64(unchangedCount))]
    return json.merging(effects)
  }
}
