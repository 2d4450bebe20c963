import Base
import EventLoop
import Linux
import NodeAgentCore
import Objects
import PodHistory

/// Archives the last log lines, exit statuses, peak usage and events of this node's deleted pods.
///
///     events, usage, exits --> PodHistory --\
///     the pod's directory ---> rename -------+--> one file --> retention limits --> removed
///
/// Only the rename runs on the loop. One worker does the rest in order, so a search finds every pod
/// that was deleted before it. Failures are logged and never block a pod. All methods must be
/// called on the loop's thread.
final class DeletedPodArchive {
  private let directory: DeletedPodDirectory
  private let loop: EventLoop
  private let logger: Logger
  private let worker: WorkerPool
  /// The history of each pod on the node, by UID.
  private var histories: [String: PodHistory] = [:]
  private var unsaved: Set<String> = []
  private var retention = DeletedPodRetention()
  private var searchCount = 0
  private var timer: RepeatingTimer?

  private static let syncInterval = Duration.seconds(10)
  /// The maximum number of pending searches. More would delay the archiving of pods.
  private static let searchesMax = 32

  init(of node: NodeDirectory, loop: EventLoop, logger: Logger) throws(Errno) {
    directory = DeletedPodDirectory(of: node)
    self.loop = loop
    self.logger = logger
    worker = try WorkerPool(threads: 1)
  }

  /// Resumes the work of the previous agent. `uids` lists the pods that still exist on the node.
  func start(with uids: [String]) {
    runOnWorker("list the archived logs and status of deleted pods") {
      try $0.listArchiveFiles()
    } then: { [self] in
      $0.forEach(applyRetention)
      removeArchiveFiles(retention.removeExpiredFiles(at: Machine.wallTime()))
    }
    do throws(Errno) {
      var saved = try directory.savedHistories()
      for pending in try directory.pendingPods() {
        archive(pending, history: saved.removeValue(forKey: pending.uid))
      }
      for uid in uids { histories[uid] = saved.removeValue(forKey: uid) }
      for uid in saved.keys { try directory.removeHistory(of: uid) }
    } catch {
      logger.warn(
        "failed to load pod status history from disk; 'keelson gone' output may be incomplete",
        ["error": error])
    }
    uids.forEach(startHistory)
    timer = loop.scheduleRepeating(every: Self.syncInterval) { [weak self] in
      guard let self else { return }
      if !unsaved.isEmpty { saveHistories {} }
      removeArchiveFiles(retention.removeExpiredFiles(at: Machine.wallTime()))
    }
  }

  /// Calls `completion` after all pending data has been written.
  func close(then completion: @escaping () -> Void) {
    timer?.cancel()
    saveHistories(then: completion)
  }

  // MARK: - Existing pods

  func startHistory(of uid: String) {
    if histories[uid] == nil { histories[uid] = PodHistory() }
  }

  func record(_ event: PodEventRecord) {
    changeHistory(of: event.pod.uid) { $0.add(event, at: Machine.wallTime()) }
  }

  func record(_ observedState: ObservedPodState, of uid: String) {
    changeHistory(of: uid) { $0.add(observedState) }
  }

  func record(_ usage: NodeUsage) {
    for (uid, pod) in usage.pods {
      for (name, used) in pod.containers { changeHistory(of: uid) { $0.add(used, of: name) } }
    }
  }

  private func changeHistory(of uid: String, _ change: (inout PodHistory) -> Void) {
    guard var history = histories[uid] else { return }
    change(&history)
    if histories.updateValue(history, forKey: uid) != history { unsaved.insert(uid) }
  }

  private func saveHistories(then completion: @escaping () -> Void) {
    let changed = histories.filter { unsaved.contains($0.key) }
    unsaved = []
    runOnWorker("save the status history of pods") { directory in
      for (uid, history) in changed { try directory.save(history, of: uid) }
    }
    loop.runInBackground(to: worker, {}, completion: { completion() })
  }

  // MARK: - Deleted pods

  /// Archives the directory of a pod that is no longer running. If the directory cannot be moved,
  /// for example on a full disk, it is removed.
  func archivePod(_ pod: PodDirectory) throws(Errno) {
    let history = histories.removeValue(forKey: pod.uid)
    do { archive(try directory.moveToPending(pod), history: history) } catch {
      logger.warn(
        "failed to archive the logs and status of a deleted pod", ["pod": pod.uid, "error": error])
      try pod.remove()
    }
  }

  /// Fails with `busy` if too many searches are pending.
  func search(
    _ query: DeletedPodQuery, completion: @escaping (Result<DeletedPodList, Errno>) -> Void
  ) {
    guard searchCount < Self.searchesMax else { return completion(.failure(.busy)) }
    searchCount += 1
    loop.runInBackground(to: worker) { [directory] in
      Result { () throws(Errno) in try directory.search(query) }
    } completion: { [self] result in
      searchCount -= 1
      completion(result)
    }
  }

  private func archive(_ pending: DeletedPodDirectory.PodAwaitingArchival, history: PodHistory?) {
    runOnWorker("archive the logs and status of a deleted pod") { directory in
      try directory.archive(pending, history: history ?? PodHistory())
    } then: { [self] file in
      if let file { applyRetention(file) }
    }
    runOnWorker("remove the pod directory") { try $0.remove(pending) }
  }

  private func applyRetention(_ file: DeletedPodDirectory.ArchiveFile) {
    removeArchiveFiles(retention.addFile(file.name, bytes: file.bytes))
  }

  private func removeArchiveFiles(_ names: [DeletedPodFileName]) {
    for name in names {
      runOnWorker("remove the archived logs and status of a deleted pod") { try $0.remove(name) }
    }
  }

  /// Runs `body` on the worker. If it fails, that is logged and `completion` is not called.
  private func runOnWorker<Value: Sendable>(
    _ action: String, _ body: @escaping @Sendable (DeletedPodDirectory) throws -> Value,
    then completion: @escaping (Value) -> Void = { _ in }
  ) {
    loop.runInBackground(to: worker) { [directory] in
      Result { try body(directory) }
    } completion: { [logger] result in
      switch result {
      case .success(let value): completion(value)
      case .failure(let error): logger.warn("failed to \(action)", ["error": "\(error)"])
      }
    }
  }
}
