import APIServerCore
import Base
import CLICore
import ClusterCore
import CommandKit
import EventLoop
import JSON
import KubeClient
import KubeClientCore
import Objects

/// Prints earlier versions of objects, for `keelson get --at`.
struct HistoricalGetCommandRunner {
  let values: FlagValues

  func run(on loop: EventLoop) async throws -> Int32 {
    for flag in ["watch", "endpoints", "show-managed-fields"] where values.isGiven(flag) {
      throw InvalidFlagError("--\(flag) cannot be combined with --at")
    }
    guard let point = values.nonEmptyText("at") else {
      throw InvalidFlagError("--at must not be empty")
    }
    let selector = try CommandKit.parseLabelSelector(values.text("selector"))
    let targets = try requestedResources()
    var query = HistoryQuery(
      client: try values.historyClient(loop: loop),
      parameters: ["at": try HistoryQuery.normalizedTimeArgument(point)])
    if !values.boolean("all-namespaces") {
      query.parameters["namespace"] = values.chosenNamespace(of: query.client)
    }
    var items: [JSONValue] = []
    for target in targets {
      (query.parameters["resource"], query.parameters["name"]) = target
      do {
        let response = try await query.send(.objects)
        // Pin the revision, because a relative time would refer to a later point in the next
        // request.
        query.parameters["at"] = response.memberText("revision")
        items += response.at("items").elements
        for warning in response.stringArrayMember("warnings") {
          printError(CommandOutput.singleLine("Warning: \(warning)."))
        }
      } catch let failure as APIFailure
        where failure.status == 404 && values.boolean("ignore-not-found")
      {}
    }
    items.removeAll {
      selector?.matches(ObjectMeta(of: $0["content"]?.object ?? JSONObject()).labels) == false
    }
    try printItems(items, isOne: targets.count == 1 && query.isOfOneObject)
    return 0
  }

  private func requestedResources() throws -> [(resource: String, name: String?)] {
    let usage = InvalidFlagError(
      "expected KIND[,KIND...], KIND NAME... or KIND/NAME...; names cannot be combined with -A")
    guard let first = values.operands.first else { throw usage }
    if values.operands.count == 1, !first.contains(byte: "/") {
      let all = ResourceTable.kubernetes.resources.filter {
        $0.isStored && $0.categories.contains("all")
      }
      return first.split(byte: ",").flatMap { $0 == "all" ? all.map(\.kind.plural) : [String($0)] }
        .map { ($0, nil) }
    }
    let references =
      first.contains(byte: "/")
      ? values.operands : values.operands.dropFirst().map { "\(first)/\($0)" }
    return try references.map {
      guard let (kind, name) = $0.split(atFirst: "/"), !name.isEmpty,
        !values.boolean("all-namespaces")
      else { throw usage }
      return (String(kind), String(name))
    }
  }

  private func printItems(_ items: [JSONValue], isOne: Bool) throws {
    switch values.text("output") {
    case "json", "yaml":
      GetCommandRunner.printDocuments(
        items.map { $0.at("content").sorted }, isOne: isOne, asYAML: values.text("output") == "yaml"
      )
    case "name":
      for item in items { printOutput(CommandOutput.singleLine(item.memberText("object"))) }
    case "", "wide":
      if items.isEmpty, !values.boolean("ignore-not-found") { printError("No resources found.") }
      printOutput(
        CommandOutput.formatVersions(
          items, showsNamespaces: values.boolean("all-namespaces"),
          showsHeading: !values.boolean("no-headers")),
        terminator: "")
    case let other:
      throw InvalidFlagError("--output: expected wide, json, yaml or name, not \"\(other)\"")
    }
  }
}
