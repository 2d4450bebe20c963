import JSON

/// The task ID and agent ID by which a call refers to a task. Frameworks expect the agent ID in the
/// response, even for an unknown task.
struct TaskReference {
  let id: String
  var node: String?
}

extension TaskReference {
  init(_ task: MessageField) throws(SchedulerCallError) {
    id = try task["task_id"].readID()
    node = try [task["agent_id"], task["slave_id"]].first(where: \.isSet)?.readID()
  }
}

/// A task that a framework requests to launch.
struct TaskInfo {
  let reference: TaskReference
  /// The spec, or the reason why the task is invalid. An invalid task gets TASK_ERROR without
  /// affecting the other tasks of its call.
  let spec: Result<TaskSpec, SchedulerCallError>

  init(_ task: MessageField) throws(SchedulerCallError) {
    reference = try TaskReference(task)
    spec = Result { () throws(SchedulerCallError) in try TaskSpec(task) }
  }
}
