import Base
import Definitions
import Linux
import NetworkRecords
import Objects
import Planning
import Reconcilers
import Registry

extension Command {
  static let why = Command(
    "why", summary: "Say what blocks an object, and what would help; works without an API server.",
    operands: .objects
  ) {
    var flags = ObjectCommand.flags("why", operands: "(KIND/NAME... | KIND NAME...)")
    flags.declare("all", .boolean, help: "also each node's verdicts or scores, with their numbers")
    flags.declare(
      "scheduler-config", .text, help: "the scheduler's --config, unless `up` has given it")
    return flags
  } run: { flags, arguments in
    ObjectCommand.run(flags, arguments) { values, access, _ in
      try await Questioning(access: access, values: values).run()
    }
  }
}

/// Reads what an inquiry needs, and prints its answers.
private struct Questioning {
  let access: ObjectAccess
  let values: FlagValues

  /// Returns 1 where a named object does not exist.
  func run() async throws -> Int32 {
    let named = values.operands.isEmpty ? [] : try await access.argument(values.operands).objects
    guard !named.isEmpty else {
      throw ObjectFailure("error: name an object, as in 'keelson why pod/web' or 'deploy/web'")
    }
    var code: Int32 = 0
    for wanted in named {
      let namespace = wanted.kind.isNamespaced ? values.text("namespace") : ""
      let key = ObjectKey(wanted.kind, namespace: namespace, name: wanted.name)
      guard let object = try await access.object(key)?.named(as: key.kind) else {
        complain("Error from server (NotFound): \(Rejection.notFound(key.kind, name: key.name))")
        if key.kind == .pod {
          complain("If it went within a day, see: keelson gone \(key.name) -n \(namespace)")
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

extension ObjectAccess {
  /// Reads all that bears on an object, and says what blocks it.
  func explanation(
    of object: StoredObject, scheduling: SchedulerConfiguration = SchedulerConfiguration()
  ) async throws -> Explanation {
    var view = object.meta.isBeingDeleted ? try await definitions() : ClusterView()
    for (kind, namespace) in Inquiry.reads(for: object, types: view.types) {
      for found in try await list(kind, in: namespace).objects {
        _ = view.put(found.named(as: kind))
      }
    }
    return try await explanation(of: object, among: view, scheduling: scheduling)
  }

  /// Adds the nodes' reports and the elections to these API objects, and says what blocks one.
  func explanation(
    of object: StoredObject, among objects: ClusterView, isPartial: Bool = false,
    scheduling: SchedulerConfiguration
  ) async throws -> Explanation {
    var view = objects
    let entries = try await self.view(of: [], below: Inquiry.nodePrefixes(for: object, in: view))
    for entry in entries.objects(in: .nodes) { _ = view.put(entry) }
    let signs = view.objects(.node).flatMap { node -> [StoreKey] in
      [.heartbeat(node.meta.name), .actualNode(node.meta.name)]
    }
    for sign in try await presence(of: signs) + [object] { _ = view.put(sign) }
    if object.objectKey?.kind == .networkPolicy {
      let records = try await self.view(of: [], below: [PolicyKey.prefix])
      for record in records.objects(in: .network) { _ = view.put(record) }
    }
    return Inquiry(
      view, elected: try await Elections.read(client).reconcilers, scheduling: scheduling,
      isPartial: isPartial, now: Machine.wallTime()
    ).explain(object)
  }
}
