import Synchronization

extension Store {
  /// The reconcilers and lock holders of a client, which must end before its connections do.
  final class BackgroundTasks: Sendable {
    private struct TaskHandle {
      let cancel: @Sendable () -> Void
      let wait: @Sendable () async -> Void
    }

    private struct Registry {
      var running: [Int: TaskHandle] = [:]
      var count = 0
      var isClosed = false
    }

    private let state = Mutex(Registry())

    /// Adds a task and returns its ID. After `cancelAll`, the task is cancelled immediately.
    fileprivate func add<Value: Sendable>(_ task: Task<Value, Never>) -> Int {
      let activity = TaskHandle(cancel: { task.cancel() }, wait: { _ = await task.value })
      let (id, isClosed) = state.withLock { state in
        state.count += 1
        state.running[state.count] = activity
        return (state.count, state.isClosed)
      }
      if isClosed { task.cancel() }
      return id
    }

    fileprivate func remove(_ id: Int) { state.withLock { $0.running[id] = nil } }

    func cancelAll() async {
      let running = state.withLock { state in
        state.isClosed = true
        return Array(state.running.values)
      }
      for activity in running { activity.cancel() }
      for activity in running { await activity.wait() }
    }
  }

  /// Runs `body` in a task that is cancelled together with the current one, or by `close`.
  package func runUntilClosed<Value: Sendable>(_ body: @escaping @Sendable () async -> Value) async
    -> Value
  {
    let task = Task { await body() }
    let id = activities.add(task)
    defer { activities.remove(id) }
    return await withTaskCancellationHandler {
      await task.value
    } onCancel: {
      task.cancel()
    }
  }
}
