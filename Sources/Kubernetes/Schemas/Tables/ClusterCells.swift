import Base
import JSON
import Objects

/// The table rows of cluster-level kinds: nodes, RBAC, admission and flow control.
extension TableDefinition {
  static let cluster: [String: TableDefinition] = [
    "nodes": TableDefinition(NodeCells.columns, NodeCells.cells),
    "clusterrolebindings": binding, "rolebindings": binding,
    "certificatesigningrequests": signingRequest, "apiservices": apiService,
    "mutatingwebhookconfigurations": webhooks, "validatingwebhookconfigurations": webhooks,
    "validatingadmissionpolicies": admissionPolicyTable(counting: "Validations"),
    "mutatingadmissionpolicies": admissionPolicyTable(counting: "Mutations"),
    "mutatingadmissionpolicybindings": admissionPolicyBinding,
    "validatingadmissionpolicybindings": admissionPolicyBinding, "flowschemas": flowSchema,
    "prioritylevelconfigurations": priorityLevel, "priorityclasses": priorityClass,
    "runtimeclasses": runtimeClass, "componentstatuses": componentStatus,
  ]

  private static let componentStatus = TableDefinition([
    .name, .init("Status", "Whether the component is healthy."),
    .init("Message", "Health check message."), .init("Error", "Health check error."),
  ]) { row in
    let conditions = row.json["conditions"]?.array ?? []
    let health = conditions.first { $0["type"]?.string == "Healthy" }
    let state = health.map { $0["status"]?.string == "True" ? "Healthy" : "Unhealthy" } ?? "Unknown"
    return [
      row.name, .string(state), .string(health?["message"]?.string ?? ""),
      .string(health?["error"]?.string ?? ""),
    ]
  }

  private static let binding = TableDefinition([
    .name, .init("Role", "The role that is granted."), .age,
    .init("Users", priority: 1, "Users that are granted the role."),
    .init("Groups", priority: 1, "Groups that are granted the role."),
    .init("ServiceAccounts", priority: 1, "Service accounts that are granted the role."),
  ]) { row in
    let role = row.json["roleRef"]
    let subjects = row.json["subjects"]?.array ?? []
    func subjectNames(_ kind: String) -> JSONValue {
      let named = subjects.filter { $0["kind"]?.string == kind }.map { subject in
        let name = subject["name"]?.string ?? ""
        guard kind == "ServiceAccount" else { return name }
        return "\(subject["namespace"]?.string ?? "")/\(name)"
      }
      return .string(named.joined(separator: ", "))
    }
    return [
      row.name, .string("\(role?["kind"]?.string ?? "")/\(role?["name"]?.string ?? "")"), row.age,
      subjectNames("User"), subjectNames("Group"), subjectNames("ServiceAccount"),
    ]
  }

  private static let signingRequest = TableDefinition([
    .name, .age, .init("SignerName", "The requested signer."),
    .init("Requestor", "The user who created the request."),
    .init("RequestedDuration", "Requested lifetime of the certificate."),
    .init("Condition", "Status of the request."),
  ]) { row in
    func hasCondition(_ type: String) -> Bool { row.condition(type) != nil }
    var state =
      hasCondition("Denied") ? "Denied" : hasCondition("Approved") ? "Approved" : "Pending"
    if hasCondition("Failed") { state += ",Failed" }
    if !(row.status?["certificate"]?.string ?? "").isEmpty { state += ",Issued" }
    let seconds = row.spec?["expirationSeconds"]?.int64
    return [
      row.name, row.age, CellPlaceholder.textOrNone(row.spec?["signerName"]?.string),
      .string(row.spec?["username"]?.string ?? ""),
      .string(seconds.map { AgeFormatter.text(seconds: $0) } ?? CellPlaceholder.none),
      .string(state),
    ]
  }

  private static let apiService = TableDefinition([
    .name, .init("Service", "The Service that serves the API group."),
    .init("Available", "Whether the API is available, with the reason if not."), .age,
  ]) { row in
    let service = row.spec?["service"]?.object.map {
      "\($0["namespace"]?.string ?? "")/\($0["name"]?.string ?? "")"
    }
    let condition = row.condition("Available")
    var available = condition?["status"]?.string ?? "Unknown"
    if condition != nil, available != "True" {
      available += " (\(condition?["reason"]?.string ?? ""))"
    }
    return [row.name, .string(service ?? "Local"), .string(available), row.age]
  }

  private static let webhooks = TableDefinition([
    .name, .init("Webhooks", .integer, "Number of webhooks."), .age,
  ]) { [$0.name, .number(Int64($0.json["webhooks"]?.array?.count ?? 0)), $0.age] }

  private static func admissionPolicyTable(counting list: String) -> TableDefinition {
    TableDefinition([
      .name, .init(list, .integer, "Number of expressions."),
      .init("ParamKind", "Kind of the parameter resource."), .age,
    ]) { row in
      let parameters = row.spec?["paramKind"]?.object.map {
        "\($0["apiVersion"]?.string ?? "")/\($0["kind"]?.string ?? "")"
      }
      return [
        row.name, .number(Int64(row.spec?[list.lowercased()]?.array?.count ?? 0)),
        .string(parameters ?? CellPlaceholder.unset), row.age,
      ]
    }
  }

  private static let admissionPolicyBinding = TableDefinition([
    .name, .init("PolicyName", "The policy that is bound."),
    .init("ParamRef", "Reference to the policy's parameters."), .age,
  ]) { row in
    var parameters = CellPlaceholder.unset
    if let reference = row.spec?["paramRef"]?.object {
      if let name = reference["name"]?.string, !name.isEmpty {
        let namespace = reference["namespace"]?.string
        parameters = namespace.map { "\($0)/\(name)" } ?? name
      } else if reference["selector"]?.object != nil {
        parameters = LabelSelectorFormatter.format(reference["selector"])
      }
    }
    return [
      row.name, .string(row.spec?["policyName"]?.string ?? ""), .string(parameters), row.age,
    ]
  }

  private static let flowSchema = TableDefinition([
    .name, .init("PriorityLevel", "Priority level of matching requests."),
    .init(
      "MatchingPrecedence",
      "Of the FlowSchemas that match a request, the one with the lowest value applies."),
    .init("DistinguisherMethod", "How requests are divided into flows."), .age,
    .init("MissingPL", "Whether the priority level is missing."),
  ]) { row in
    [
      row.name,
      CellPlaceholder.textOrNone(row.spec?["priorityLevelConfiguration"]?["name"]?.string),
      row.specCount("matchingPrecedence"),
      CellPlaceholder.textOrNone(row.spec?["distinguisherMethod"]?["type"]?.string), row.age,
      .string(row.condition("Dangling")?["status"]?.string ?? "?"),
    ]
  }

  private static let priorityLevel = TableDefinition([
    .name, .init("Type", "Whether requests are limited or exempt."),
    .init("NominalConcurrencyShares", "Share of the server's concurrency limit."),
    .init("Queues", "Number of request queues."),
    .init("HandSize", "Number of queues that one flow can use."),
    .init("QueueLengthLimit", "Maximum number of requests in one queue."), .age,
  ]) { row in
    let limited = row.spec?["limited"]
    let queuing = limited?["limitResponse"]?["queuing"]
    func numberOrNone(_ value: JSONValue?) -> JSONValue {
      value?.int64.map { .number($0) } ?? .string(CellPlaceholder.none)
    }
    return [
      row.name, .string(row.spec?["type"]?.string ?? ""),
      numberOrNone(limited?["nominalConcurrencyShares"]), numberOrNone(queuing?["queues"]),
      numberOrNone(queuing?["handSize"]), numberOrNone(queuing?["queueLengthLimit"]), row.age,
    ]
  }

  private static let priorityClass = TableDefinition([
    .name, .init("Value", .integer, "Pods with a higher value are scheduled first."),
    .init("Global-Default", .boolean, "Whether this is the default priority class."), .age,
    .init("PreemptionPolicy", "Whether pods of this class can preempt other pods."),
  ]) { row in
    [
      row.name, .number(row.json["value"]?.int64 ?? 0),
      .bool(row.json["globalDefault"]?.bool ?? false), row.age,
      .string(row.json["preemptionPolicy"]?.string ?? ""),
    ]
  }

  private static let runtimeClass = TableDefinition([
    .name, .init("Handler", "Name of the container runtime handler."), .age,
  ]) { [$0.name, .string($0.json["handler"]?.string ?? ""), $0.age] }
}
