import Base
import EventLoop
import KeelsonReconcilerCore
@_exported public import KeelsonStore
import Linux

/// The logic of a reconciler: it turns the desired value of a key into its actual value.
///
/// Keelson lists and watches the desired prefix, elects a leader among the running copies, calls
/// these methods, and writes the results under the actual prefix. A test calls them directly.
///
/// Both methods must be idempotent, because a key is run again after a failure and by each new
/// leader. Different keys run concurrently, but one key never does. The task is cancelled at the
/// timeout and when leadership ends; it should then return within a second.
public protocol Reconciler: Sendable {
  /// Applies a desired value and returns the actual value, of at most 1 MiB. `key` does not
  /// include the prefix. If this throws, the actual value stays and the key is retried.
  func reconcile(key: String, desired: [UInt8]) async throws -> [UInt8]

  /// Cleans up after a key that is no longer desired. If this returns, the actual key is deleted.
  /// It may be called for a key that `reconcile` never completed.
  func delete(key: String) async throws
}

extension Reconciler {
  /// Runs the reconciler as a command with the flags of `keelson reconcile`, until SIGTERM or
  /// SIGINT. Call it from a synchronous `main` before other threads start: they would take the
  /// signal, and the next leader would have to wait for the lease to expire.
  public func runAsCommand() -> Never {
    let flags = ReconcileCommand.flags(CommandLine.arguments.first ?? "reconciler")
    let arguments = Array(CommandLine.arguments.dropFirst())
    Machine.exit(ReconcileCommand.run(flags, arguments) { _, loop in taskRunner(on: loop) })
  }

  /// Runs the reconciler within a larger program, until the task is cancelled. It then cancels the
  /// keys in progress, gives up leadership and returns.
  ///
  /// It throws if the options are invalid or the store denies access, and retries other errors.
  public func run(_ options: ReconcilerOptions, on store: Store) async throws(Store.Failure) {
    defer { withExtendedLifetime(store) {} }
    let (client, loop) = (store.client, store.loop)
    let process = LoopBound<ReconcilerProcess?>(on: loop) { nil }
    let isCancelled = LoopBound(on: loop) { false }
    let failure: Store.Failure? = await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        loop.submit { [self] in
          guard !isCancelled.value else { return continuation.resume(returning: nil) }
          do throws(Store.Failure) {
            process.value = try ReconcilerProcess(
              options, client: client, loop: loop, runner: taskRunner(on: loop)
            ) { continuation.resume(returning: $0) }
          } catch {
            continuation.resume(returning: error)
          }
        }
      }
    } onCancel: {
      loop.submit {
        isCancelled.value = true
        process.value?.stop()
      }
    }
    if let failure { throw failure }
  }

  /// Runs each key in a task on the global executor, so that slow code cannot delay the lease's
  /// renewal on the event loop.
  private func taskRunner(on loop: EventLoop) -> Runner {
    { run, completion in
      let completion = LoopBound(completion, on: loop)
      let task = Task.detached {
        let result = await result(of: run)
        loop.submit { completion.value(result) }
      }
      return { task.cancel() }
    }
  }

  private func result(of run: PrefixReconciler.Run) async -> PrefixReconciler.RunResult {
    do {
      guard let value = run.value else {
        try await delete(key: run.key.text)
        return .succeeded(output: Bytes())
      }
      return .succeeded(output: Bytes(try await reconcile(key: run.key.text, desired: value.array)))
    } catch {
      return .failed(reason: "\(error)")
    }
  }
}
