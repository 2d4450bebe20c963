import JSON

/// A task as a call names it. Frameworks expect the agent back, even for a task that is unknown.
struct TaskReference {
  let id: String
  var node: String?
}

extension TaskReference {
  init(_ task: MessageField) throws(CallError) {
    id = try task["task_id"].id()
    node = try [task["agent_id"], task["slave_id"]].first(where: \.isSet)?.id()
  }
}

/// A task that a framework asks to launch.
struct TaskInfo {
  let reference: TaskReference
  /// A task that cannot be run gets TASK_ERROR, and does not spoil the others of its call.
  let spec: Result<TaskSpec, CallError>

  init(_ task: MessageField) throws(CallError) {
    reference = try TaskReference(task)
    spec = Result { () throws(CallError) in try TaskSpec(task) }
  }
}
