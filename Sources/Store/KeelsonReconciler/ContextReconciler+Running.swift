import Base
import EventLoop
import KeelsonReconcilerCore
public import KeelsonStore
import Linux

extension ContextReconciler {
  /// Runs the reconciler as a command with the flags of `keelson reconcile`, until SIGTERM or
  /// SIGINT. Call it from a synchronous `main` before other threads start: they would take the
  /// signal, and the next leader would have to wait for the lease to expire.
  public func runAsCommand() -> Never {
    let flags = ReconcileCommand.makeFlagSet(CommandLine.arguments.first ?? "reconciler")
    let arguments = Array(CommandLine.arguments.dropFirst())
    Machine.exit(ReconcileCommand.run(flags, arguments) { _, _, loop in makeTaskRunner(on: loop) })
  }

  /// Runs the reconciler within a larger program, until the task is cancelled or the store is
  /// closed. It then cancels the keys in progress, gives up leadership and returns.
  ///
  /// It throws if the options are invalid or the store denies access, and retries other errors.
  /// With `runsOnce`, it also throws if a key was not reconciled.
  public func run(_ options: ReconcilerOptions, on store: Store) async throws(Store.Failure) {
    let result = await store.runUntilClosed {
      await runReturningFailure(ofRunning: options, on: store)
    }
    if let failure = result { throw failure }
  }

  private func runReturningFailure(ofRunning options: ReconcilerOptions, on store: Store) async
    -> Store.Failure?
  {
    let (client, loop) = (store.client, store.loop)
    let process = LoopBound<ReconcilerProcess?>(on: loop) { nil }
    let isCancelled = LoopBound(on: loop) { false }
    return await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        loop.submit { [self] in
          guard !isCancelled.value else {
            let failure = Store.Failure(.cancelled, "the reconciler was cancelled before it ran")
            return continuation.resume(returning: options.runsOnce ? failure : nil)
          }
          do throws(Store.Failure) {
            process.value = try ReconcilerProcess(
              options, client: client, loop: loop, runner: makeTaskRunner(on: loop)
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
  }

  /// Runs each key in a task on the global executor, so that slow code cannot delay the lease's
  /// renewal on the event loop.
  private func makeTaskRunner(on loop: EventLoop) -> Runner {
    { run, completion in
      let completion = LoopBound(completion, on: loop)
      let task = Task.detached {
        let result = await performRun(of: run)
        loop.submit { completion.value(result) }
      }
      return { task.cancel() }
    }
  }

  private func performRun(of run: PrefixReconciler.Run) async -> PrefixReconciler.RunResult {
    var context = ReconcileContext()
    (context.revision, context.fencingToken) = (run.revision, run.fencingToken)
    context.previousValue = run.previousValue?.array
    context.previousOutput = run.previousOutput?.array
    do {
      guard let value = run.value else {
        try await delete(key: run.key.text, context: context)
        return .succeeded(output: Bytes())
      }
      let output = try await reconcile(key: run.key.text, desired: value.array, context: &context)
      return .succeeded(output: Bytes(output), requeueAfter: context.requeueAfter)
    } catch {
      return .failed(reason: "\(error)")
    }
  }
}
