import Base
import CommandKit
import EtcdAPI
import EventLoop
import Objects
import ReconcilerKit
import Registry
import Schemas
import StoreClient

extension Command {
  static let delete = Command(
    "delete", summary: "Delete objects specified by manifest file, or by kind and name.",
    operands: .objects
  ) {
    var flags = ObjectCommand.flags("delete", operands: "(-f FILE | KIND NAME... | KIND/NAME...)")
    ObjectCommand.declareFiles(&flags)
    AdmissionAccess.declareFlags(&flags)
    flags.declare("all", .boolean, help: "delete all objects of the kind in the namespace")
    flags.declare(
      "selector", letter: "l", .text, help: "label selector, such as app=web,tier!=cache")
    flags.declare(
      "grace-period", .integer, default: "-1",
      help: "seconds that a pod has to stop before it is killed; -1 uses the pod's own grace "
        + "period, and 0 is treated as 1 unless --force is set")
    flags.declare(
      "force", .boolean, help: "remove pods immediately, without waiting for them to stop")
    flags.declare("now", .boolean, help: "same as --grace-period=1")
    flags.declare(
      "cascade", .text, default: "background",
      help: "how to delete dependent objects: background, foreground or orphan")
    flags.declare("wait", .boolean, default: "true", help: "wait until the objects are deleted")
    flags.declare(
      "timeout", .duration,
      help: "how long to wait for the deletion, such as 30s (default: no limit)")
    flags.declare("ignore-not-found", .boolean, help: "do not fail if an object does not exist")
    return flags
  } run: { flags, arguments in
    ObjectCommand.run(flags, arguments) { values, access, loop in
      try await ObjectDeletion(access: access, values: values, loop: loop).run()
    }
  }
}

/// Deletes objects and waits until they no longer exist.
struct ObjectDeletion {
  private let access: ObjectAccess
  private let values: FlagValues
  private let loop: EventLoop
  private let options: DeleteOptions
  private let isForced: Bool

  private static let attemptsMax = 5

  init(access: ObjectAccess, values: FlagValues, loop: EventLoop) throws {
    self.access = access
    self.values = values
    self.loop = loop
    let propagation: DeleteOptions.Propagation
    switch values.text("cascade") {
    case "background", "true", "": propagation = .background
    case "foreground": propagation = .foreground
    case "orphan", "false": propagation = .orphan
    default:
      throw ObjectFailure(
        "error: invalid cascade value (\(values.text("cascade"))). Must be \"background\", "
          + "\"foreground\", or \"orphan\"")
    }
    var grace = values.integer("grace-period")
    isForced = values.boolean("force")
    if values.boolean("now") {
      guard grace == -1 else {
        throw ObjectFailure("error: --now and --grace-period cannot be specified together")
      }
      grace = 1
    }
    if isForced, grace < 0 { grace = 0 }
    guard !isForced || grace == 0 else {
      throw ObjectFailure(
        "error: --force and --grace-period greater than 0 cannot be specified together")
    }
    // Without --force, a grace period of 0 must not put data at risk.
    if grace == 0, !isForced { grace = 1 }
    options = DeleteOptions(gracePeriodSeconds: grace < 0 ? nil : grace, propagation: propagation)
  }

  /// Returns 1 if an object was not found.
  func run() async throws -> Int32 {
    let keys = try await targets()
    if isForced {
      printError(
        "Warning: Immediate deletion does not wait for confirmation that the running resource has "
          + "been terminated. The resource may continue to run on the cluster indefinitely.")
    }
    var code: Int32 = 0
    var waiting: [StoredObject] = []
    for key in keys {
      if try await access.deleteIfUnreadable(key) {
        printOutput("\(key.kind.printedName) \"\(key.name)\" deleted")
        continue
      }
      guard let deleted = try await delete(key) else {
        if values.boolean("ignore-not-found") { continue }
        printError("Error from server (NotFound): \(Rejection.notFound(key.kind, name: key.name))")
        code = 1
        continue
      }
      printOutput(
        "\(key.kind.printedName) \"\(key.name)\" \(isForced ? "force deleted" : "deleted")")
      waiting.append(deleted)
    }
    if values.boolean("wait"), !isForced {
      let limit = values.duration("timeout")
      for object in waiting { try await waitForDeletion(of: object, within: limit) }
    }
    return code
  }

  // MARK: - Selecting the objects

  private func targets() async throws -> [ObjectKey] {
    let namespace = values.text("namespace")
    if ManifestFiles.isGiven(values) {
      guard values.operands.isEmpty else {
        throw ObjectFailure(
          "error: when paths are provided as input, you may not specify resource arguments as well")
      }
      return try await ManifestFiles(values: values, loop: loop).read(access).map(\.key)
    }
    let named = try await access.argument(values.operands)
    let selector = try CommandKit.selector(values.text("selector"))
    if named.objects.isEmpty {
      guard selector != nil || values.boolean("all") else {
        throw ObjectFailure("error: resource(s) were provided, but no name was specified")
      }
      var keys: [ObjectKey] = []
      for kind in named.kinds {
        let found = try await access.list(kind, in: kind.isNamespaced ? namespace : nil).objects
        keys += found.filter { selector?.matches($0.meta.labels) ?? true }.compactMap(\.objectKey)
          .map { ObjectKey(kind, namespace: $0.namespace, name: $0.name) }
      }
      if keys.isEmpty { printOutput("No resources found") }
      return keys
    }
    return named.objects.map { object in
      ObjectKey(
        object.kind, namespace: object.kind.isNamespaced ? namespace : "", name: object.name)
    }
  }

  // MARK: - Deleting

  /// Returns the object as it was before the deletion, or nil if it does not exist.
  private func delete(_ key: ObjectKey) async throws -> StoredObject? {
    for _ in 0..<Self.attemptsMax {
      let namespace = key.namespace.isEmpty ? [] : [ObjectKey(.namespace, name: key.namespace)]
      var view = try await access.viewWithParams(
        of: [key] + namespace + [key.kind.custom?.definition.object.objectKey].compactMap { $0 },
        below: ObjectRegistry.ruleCollections.map(\.prefix))
      guard let object = view[key] else { return nil }
      try await readContents(of: key, into: &view)
      guard let transaction = try await transaction(for: Step([.delete(object, options)]), in: view)
      else { continue }
      for warning in transaction.warnings { printError("Warning: \(warning)") }
      // The object is already being deleted.
      if transaction.writes.isEmpty { return object }
      if try await access.commit(transaction) { return object }
    }
    throw ObjectFailure(
      "Error from server (Conflict): \(key.kind.qualifiedPlural) \"\(key.name)\" keeps being "
        + "modified by other clients; try again")
  }

  /// Reads what would be deleted with a namespace or a definition, because it may be protected.
  private func readContents(of key: ObjectKey, into view: inout ClusterView) async throws {
    if key.kind == .namespace {
      let found = try await access.list(.customResourceDefinition, in: nil, skipsUnreadable: true)
      for definition in found.objects { _ = view.put(definition) }
    }
    for (kind, namespace) in DeletionProtection.contents(of: key, in: view) {
      for object in try await access.list(kind, in: namespace, skipsUnreadable: true).objects {
        _ = view.put(object)
      }
    }
  }

  /// Returns nil if the step was sent to an API server, which found it outdated.
  private func transaction(for step: Step, in view: ClusterView) async throws -> ObjectTransaction?
  {
    var context = ObjectAccess.context(for: view)
    do {
      return try access.registry.transaction(for: step, in: view, context: &context)
    } catch .needsAPIServer {
      return try await access.admitted(DelegatedStep(step, of: access.registry, manager: nil))
    }
  }

  /// Returns when the object is deleted, or is replaced by another with the same name.
  private func waitForDeletion(of object: StoredObject, within limit: Duration) async throws {
    guard let key = object.objectKey else { return }
    let watched = access
    let isDeleted = try await withThrowingTaskGroup(of: Bool.self) { group in
      group.addTask {
        try await watched.waitForDeletion(of: key, uid: object.meta.uid)
        return true
      }
      if limit > .zero {
        group.addTask {
          try await Task.sleep(for: limit)
          return false
        }
      }
      let first = try await group.next() ?? true
      group.cancelAll()
      return first
    }
    guard isDeleted else {
      throw ObjectFailure(
        "error: timed out waiting for the condition on \(key.kind.plural)/\(key.name)")
    }
  }
}

extension ObjectAccess {
  /// Returns when the object with this UID no longer exists.
  fileprivate func waitForDeletion(of key: ObjectKey, uid: String) async throws {
    let bytes = StoreKey.object(key).bytes
    let read = try await client.range(.init(key: bytes))
    guard let kv = read.kvs.first, try Self.object(kv).meta.uid == uid else { return }
    let watch = client.watch(.init(key: bytes, startRevision: (read.header?.revision ?? 0) + 1))
    for try await batch in watch {
      for event in batch.events {
        guard event.type == .put, let kv = event.kv, try Self.object(kv).meta.uid == uid else {
          return
        }
      }
    }
  }
}
