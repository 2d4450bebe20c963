import Base
import CommandKit
import EventLoop
import Linux
import Objects
import ReconcilerKit
import Registry

extension Command {
  static let delete = Command(
    "delete", summary: "Delete objects specified by manifest file, or by kind and name.",
    operands: .objects
  ) {
    var flags = ObjectCommand.makeFlags(
      "delete", operands: "(-f FILE | KIND NAME... | KIND/NAME...)")
    ObjectCommand.declareFileFlags(&flags)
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
    ObjectCommand.run(flags, arguments, access: .write) { values, client, loop in
      try await DeleteCommandRunner(client: client, values: values, loop: loop).run()
    }
  }
}

/// Deletes objects and waits until they no longer exist.
struct DeleteCommandRunner {
  private let client: ObjectClient
  private let values: FlagValues
  private let loop: EventLoop
  private let options: DeleteOptions
  private let isForced: Bool

  init(client: ObjectClient, values: FlagValues, loop: EventLoop) throws {
    self.client = client
    self.values = values
    self.loop = loop
    let propagation: DeleteOptions.Propagation
    switch values.text("cascade") {
    case "background", "true", "": propagation = .background
    case "foreground": propagation = .foreground
    case "orphan", "false": propagation = .orphan
    default:
      throw ObjectCommandError(
        "error: invalid cascade value (\(values.text("cascade"))). Must be \"background\", "
          + "\"foreground\", or \"orphan\"")
    }
    var grace = values.integer("grace-period")
    isForced = values.boolean("force")
    if values.boolean("now") {
      guard grace == -1 else {
        throw ObjectCommandError("error: --now and --grace-period cannot be specified together")
      }
      grace = 1
    }
    if isForced, grace < 0 { grace = 0 }
    guard !isForced || grace == 0 else {
      throw ObjectCommandError(
        "error: --force and --grace-period greater than 0 cannot be specified together")
    }
    // Without --force, change a grace period of 0 to 1, because an immediate deletion can put data
    // at risk.
    if grace == 0, !isForced { grace = 1 }
    options = DeleteOptions(gracePeriodSeconds: grace < 0 ? nil : grace, propagation: propagation)
  }

  /// Returns 1 if an object was not found.
  func run() async throws -> Int32 {
    let keys = try await targetKeys()
    if isForced {
      printError(
        "Warning: Immediate deletion does not wait for confirmation that the running resource has "
          + "been terminated. The resource may continue to run on the cluster indefinitely.")
    }
    var code: Int32 = 0
    var waiting: [(key: ObjectKey, uid: String)] = []
    for key in keys {
      guard let uid = try await client.delete(key, options: options) else {
        if values.boolean("ignore-not-found") { continue }
        printError(
          "Error from server (NotFound): \(WriteRejection.notFound(key.kind, name: key.name))")
        code = 1
        continue
      }
      printOutput(
        "\(key.kind.printedName) \"\(key.name)\" \(isForced ? "force deleted" : "deleted")")
      waiting.append((key, uid))
    }
    if values.boolean("wait"), !isForced {
      for (key, uid) in waiting { try await waitForDeletion(of: key, uid: uid) }
    }
    return code
  }

  // MARK: - Selecting the objects

  private func targetKeys() async throws -> [ObjectKey] {
    let namespace = client.namespace
    if ManifestFiles.hasManifestFlags(values) {
      guard values.operands.isEmpty else {
        throw ObjectCommandError(
          "error: when paths are provided as input, you may not specify resource arguments as well")
      }
      return try await ManifestFiles(values: values, namespace: namespace, loop: loop)
        .readManifests(definitions: client.customResourceDefinitions).manifests.map(\.key)
    }
    let named = try await client.parseResourceArgument(values.operands)
    let selector = try CommandKit.parseLabelSelector(values.text("selector"))
    if named.objects.isEmpty {
      guard selector != nil || values.boolean("all") else {
        throw ObjectCommandError("error: resource(s) were provided, but no name was specified")
      }
      var keys: [ObjectKey] = []
      for kind in named.kinds {
        let found = try await client.objects(kind, in: kind.isNamespaced ? namespace : nil)
        keys += found.filter { selector?.matches($0.meta.labels) ?? true }.compactMap(\.objectKey)
          .map { ObjectKey(kind, namespace: $0.namespace, name: $0.name) }
      }
      if keys.isEmpty { printOutput("No resources found") }
      return keys
    }
    return named.keys(in: namespace)
  }

  /// Returns when the object is deleted, or is replaced by another with the same name.
  private func waitForDeletion(of key: ObjectKey, uid: String) async throws {
    let (start, limit) = (Machine.now(), values.duration("timeout"))
    while let object = try await client.object(key), object.meta.uid == uid {
      let elapsed = Machine.now() - start
      guard limit <= .zero || elapsed < limit else {
        throw ObjectCommandError(
          "error: timed out waiting for the condition on \(key.kind.plural)/\(key.name)")
      }
      try await loop.sleep(for: elapsed.pollInterval)
    }
  }
}
