import Base
import JSON

/// A call of Mesos' v1 scheduler API.
enum SchedulerCall {
  /// A SUBSCRIBE call. `id` is set when a framework resubscribes after a failover.
  case subscribe(FrameworkInfo, id: String?, isSuppressed: Bool)
  case teardown(framework: String)
  case act(Action, framework: String)

  /// A call that concerns the offers and tasks of one framework.
  enum Action {
    /// An ACCEPT call, or a DECLINE call if there are no tasks.
    case accept(offers: [String], tasks: [TaskInfo], refuseSeconds: Int64)
    case revive
    case suppress
    case kill(TaskReference)
    case acknowledge(task: String, uuid: String)
    /// A RECONCILE call. An empty list requests the status of all tasks.
    case reconcile([TaskReference])
    /// A REQUEST is a hint that an allocator is free to ignore.
    case request
  }

  init(parsing body: Bytes, from user: String) throws(SchedulerCallError) {
    let call: MessageField
    do {
      call = MessageField(try JSONValue(parsing: body))
    } catch {
      throw SchedulerCallError("the request body is not valid JSON: \(error)")
    }
    switch try call["type"].readName() {
    case "SUBSCRIBE":
      let info = call["subscribe"]["framework_info"]
      self = .subscribe(
        try FrameworkInfo(info, user: user),
        id: try [info["id"], call["framework_id"]].first(where: \.isSet)?.readID(),
        isSuppressed: call["subscribe"]["suppressed_roles"].isSet)
    case "TEARDOWN": self = .teardown(framework: try call["framework_id"].readID())
    case let type:
      self = .act(
        try Action(type, call[type.lowercased()]), framework: try call["framework_id"].readID())
    }
  }
}

extension SchedulerCall.Action {
  fileprivate init(_ type: String, _ body: MessageField) throws(SchedulerCallError) {
    switch type {
    case "ACCEPT", "DECLINE":
      let offers = try body["offer_ids"].readRepeated()
      self = .accept(
        offers: try offers.map { id throws(SchedulerCallError) in try id.readID() },
        tasks: try Self.tasksToLaunch(of: body["operations"]),
        refuseSeconds: try body["filters"]["refuse_seconds"].readSeconds(default: 5))
    case "REVIVE": self = .revive
    case "SUPPRESS": self = .suppress
    case "KILL": self = .kill(try TaskReference(body))
    case "ACKNOWLEDGE":
      self = .acknowledge(task: try body["task_id"].readID(), uuid: try body["uuid"].string())
    case "RECONCILE": self = .reconcile(try body["tasks"].readRepeated().map(TaskReference.init))
    case "REQUEST": self = .request
    default:
      throw SchedulerCallError(
        "the call \(type) is not supported; run 'keelson help offers' for details")
    }
  }

  private static func tasksToLaunch(of operations: MessageField) throws(SchedulerCallError)
    -> [TaskInfo]
  {
    var tasks: [TaskInfo] = []
    for operation in try operations.readRepeated() {
      guard operation["type"].value == "LAUNCH" else {
        throw operation["type"].error("must be LAUNCH; no other operation is supported")
      }
      tasks += try operation["launch"]["task_infos"].readRepeated().map(TaskInfo.init)
    }
    return tasks
  }
}
