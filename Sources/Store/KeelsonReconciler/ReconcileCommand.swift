package import Base
import EventLoop
import KeelsonStore
import Linux
import StoreClient
import StoreCommands

/// The command line of `keelson reconcile` and of a Swift reconciler.
package enum ReconcileCommand {
  package static var programFlags: FlagSet {
    makeFlagSet("keelson reconcile", operands: "-- PROGRAM [ARGUMENT...]")
  }

  /// Runs `keelson reconcile` and returns its exit code.
  package static func runProgram(_ arguments: [String]) -> Int32 {
    run(programFlags, arguments) { (operands, options, loop) throws(Store.Failure) in
      try ReconcilerProgram(operands, options).makeRunner(on: loop)
    }
  }

  static func makeFlagSet(_ command: String, operands: String = "") -> FlagSet {
    let defaults = ReconcilerOptions(desired: "", actual: "")
    var flags = FlagSet(storeClient: command, operands: operands)
    flags.declare(
      "desired", .text,
      help: "prefix of the input keys to watch; the program receives the value of each key on "
        + "standard input")
    flags.declare(
      "actual", .text,
      help: "prefix of the output keys, which store the program's output for each input key "
        + "(--desired); an output key is deleted after its input key")
    declareModeFlags(&flags, defaults)
    flags.declare(
      "concurrency", .integer, default: "\(defaults.concurrency)",
      help: "maximum number of keys to reconcile concurrently")
    flags.declare(
      "timeout", .duration, default: defaults.timeout.goText,
      help: "timeout for one run of the program")
    flags.declare(
      "grace-period", .duration, default: defaults.gracePeriod.goText,
      help: "time between SIGTERM and SIGKILL when a run is cancelled")
    flags.declare(
      "lease-duration", .duration, default: defaults.leaseDuration.goText,
      help: "leader election lease duration; a standby replica takes over this long after the "
        + "leader crashes; the default rises to twice the grace period")
    flags.declare(
      "resync", .duration,
      help: "interval at which unchanged keys are reconciled again (default: never)")
    flags.declare(
      "metrics-address", .text, default: "127.0.0.1:10270",
      help: "listen address for /metrics, /healthz and /readyz")
    flags.declareConnectionFlags()
    return flags
  }

  private static func declareModeFlags(_ flags: inout FlagSet, _ defaults: ReconcilerOptions) {
    flags.declare(
      "adopt", .boolean,
      help: "also overwrite and delete output keys that this reconciler did not write")
    flags.declare(
      "allow-mass-deletion", .boolean,
      help: "continue if most of the input keys were deleted, instead of exiting")
    flags.declare(
      "cancel-superseded", .boolean,
      help: "cancel a run when its input key changes, instead of waiting for its end")
    flags.declare(
      "batch", .boolean,
      help: "run the program once for all input keys, which it receives as a JSON object")
    flags.declare(
      "debounce", .duration, default: defaults.debounce.goText,
      help: "with --batch, wait until the input keys have not changed for this long")
    flags.declare(
      "every-host", .boolean,
      help: "run the program on every host, and write its output under ACTUAL/HOST/")
    flags.declare(
      "host-name", .text, help: "with --every-host, the name of this host (default: its hostname)")
    flags.declare(
      "once", .boolean, help: "run each key once and exit, with status 1 if any key failed")
  }

  /// Runs a reconciler until SIGTERM or SIGINT. Returns the exit code: 0 after a signal, 2 for
  /// invalid arguments, and 1 for other errors.
  static func run(
    _ flags: FlagSet, _ arguments: [String],
    makeRunner: (_ operands: [String], ReconcilerOptions, EventLoop) throws(Store.Failure) -> Runner
  ) -> Int32 {
    let own = arguments.prefix { $0 != "--" }
    if own.contains("--help") || own.contains("-h") {
      try? StandardStream.output.write(Bytes(flags.usage))
      return 0
    }
    do {
      try requireUTF8Arguments()
      let values = try flags.parse(arguments, environment: flags.connectionVariables)
      // Require `--` before the program, because its flags could otherwise be mistaken for this
      // command's.
      let expected = flags.operands.isEmpty ? 0 : arguments.dropFirst(own.count + 1).count
      if values.operands.count > expected {
        let advice = flags.operands.isEmpty ? "" : ": the program must follow --"
        throw Store.Failure(.invalidOptions, "unexpected argument \(values.operands[0])" + advice)
      }
      let (loop, options) = (try EventLoop(), try parseOptions(values))
      try runReconciler(
        values, options, loop: loop, runner: try makeRunner(values.operands, options, loop))
      return 0
    } catch {
      let message = (error as? CommandFailure)?.text ?? "Error: \(error)\n"
      try? StandardStream.error.write(Bytes(message))
      let isUsage =
        error is FlagError || error is CommandFailure
        || (error as? Store.Failure)?.kind == .invalidOptions
      return isUsage ? 2 : 1
    }
  }

  private static func runReconciler(
    _ values: FlagValues, _ options: ReconcilerOptions, loop: EventLoop, runner: @escaping Runner
  ) throws {
    // Usage errors are reported before the search for a store, which may take a second.
    _ = try options.validatedConfiguration()
    let store = try values.clientConfiguration()
    let missing =
      values.isGiven("endpoints") ? nil : LocalStoreFinder.missingStoreWarning(on: .process)
    if let notice = store.notice ?? missing {
      try? StandardStream.error.write(Bytes(notice + "\n"))
    }
    var process: ReconcilerProcess?
    var failure: Store.Failure?
    // The signals must be blocked before any other thread starts.
    let signals = try SignalSource([.terminate, .interrupt], loop: loop) { _ in process?.stop() }
    defer { signals.close() }
    Signal.pipe.ignore()
    let client = try StoreClient(
      endpoints: store.endpoints, credentials: store.credentials, options: store.options, loop: loop
    )
    process = try ReconcilerProcess(options, client: client, loop: loop, runner: runner) {
      failure = $0
      loop.stop()
    }
    loop.run()
    if let failure { throw failure }
  }

  private static func parseOptions(_ values: FlagValues) throws -> ReconcilerOptions {
    for (flag, mode) in [("debounce", "batch"), ("host-name", "every-host")]
    where values.isGiven(flag) && !values.boolean(mode) {
      throw Store.Failure(.invalidOptions, "--\(flag) requires --\(mode)")
    }
    var options = ReconcilerOptions(desired: values.text("desired"), actual: values.text("actual"))
    options.concurrency = Int(values.integer("concurrency"))
    options.timeout = values.duration("timeout")
    options.gracePeriod = values.duration("grace-period")
    options.leaseDuration = values.duration("lease-duration")
    if !values.isGiven("lease-duration") {
      let seconds = (options.gracePeriod.milliseconds + 499) / 500
      options.leaseDuration = max(options.leaseDuration, .seconds(seconds))
    }
    options.adoptsKeys = values.boolean("adopt")
    options.allowsMassDeletion = values.boolean("allow-mass-deletion")
    options.cancelsSupersededRuns = values.boolean("cancel-superseded")
    options.isBatch = values.boolean("batch")
    options.debounce = values.duration("debounce")
    options.runsOnce = values.boolean("once")
    if values.boolean("every-host") {
      options.hostName = try values.nonEmptyText("host-name") ?? Machine.hostName()
    }
    options.resync = values.duration("resync") == .zero ? nil : values.duration("resync")
    options.metricsAddress = values.nonEmptyText("metrics-address")
    options.fallsBackToFreePort = !values.isGiven("metrics-address")
    return options
  }

  /// Throws if an argument is not valid UTF-8. Swift replaces invalid bytes in arguments, which
  /// would silently select another prefix or file.
  private static func requireUTF8Arguments() throws(Store.Failure) {
    if let line = try? Files.read("/proc/self/cmdline"), line.utf8 == nil {
      throw Store.Failure(.invalidOptions, "the arguments must be valid UTF-8")
    }
  }
}
