import Base
import EtcdAPI
import JSON
import StoreClient

/// The parsed arguments of `watch`.
struct WatchArguments: Hashable, Sendable {
  var request: WatchCreateRequest
  var program: [String]
  var showsProgress: Bool

  static func declareFlags(_ flags: inout FlagSet) {
    flags.declare(
      "interactive", letter: "i", .boolean, help: "read watch requests from standard input")
    flags.declare("prefix", .boolean, help: "watch all keys with this prefix")
    flags.declare(
      "rev", .integer, default: "0",
      help: "revision at which to start watching; 0 watches only new changes")
    flags.declare("prev-kv", .boolean, help: "also print the previous key-value pair of each event")
    flags.declare(
      "progress-notify", .boolean, help: "request periodic progress notifications from the server")
  }

  /// Parses the arguments. Without operands, the key and range end come from `ETCDCTL_WATCH_KEY`
  /// and `ETCDCTL_WATCH_RANGE_END` in `environment`.
  init(
    _ values: FlagValues, program: [String], environment: [String: String] = [:]
  ) throws(CommandFailure) {
    var operands = values.operands
    if operands.isEmpty, let key = environment["ETCDCTL_WATCH_KEY"], !key.isEmpty {
      operands = [key, environment["ETCDCTL_WATCH_RANGE_END"] ?? ""].filter { !$0.isEmpty }
    }
    guard let first = operands.first, operands.count <= 2 else {
      throw CommandFailure(.badArguments, "bad number of arguments")
    }
    let key = ArgumentEncoding.decode(first)
    if values.boolean("prefix") {
      if operands.count > 1 {
        throw CommandFailure(.badArguments, "`range_end` and `--prefix` are mutually exclusive")
      }
      request = WatchCreateRequest(prefix: key)
    } else {
      let end = operands.count > 1 ? ArgumentEncoding.decode(operands[1]) : Bytes()
      request = WatchCreateRequest(key: key, rangeEnd: end)
    }
    request.startRevision = values.integer("rev")
    request.prevKv = values.boolean("prev-kv")
    request.progressNotify = values.boolean("progress-notify")
    showsProgress = request.progressNotify
    self.program = program
  }
}

extension StoreCommand {
  static let watch = StoreCommand(
    "watch", operands: "[key or prefix] [range_end] [-- program arguments...]", takesProgram: true,
    summary: "Watch keys or prefixes and print each change.", flags: WatchArguments.declareFlags
  ) { (values, session) async throws(CommandFailure) in
    try session.rejectTableFormat()
    let client = try session.makeClient()
    if values.boolean("interactive") {
      try await session.watchInteractively(client)
    } else {
      var arguments = try WatchArguments(
        values, program: session.program, environment: session.console.environment)
      // Progress notifications let an idle watch resume after a compaction or a member failure.
      arguments.request.progressNotify = true
      try await session.printEvents(client.watch(arguments.request), arguments)
    }
  }
}

extension CommandSession {
  fileprivate func printEvents(
    _ watch: StoreWatch, _ arguments: WatchArguments
  ) async throws(CommandFailure) {
    var batches = watch.makeAsyncIterator()
    while true {
      let next: WatchBatch?
      do {
        next = try await batches.next()
      } catch {
        return try reportWatchEnd(with: error)
      }
      guard let batch = next else { return }
      if batch.isProgress && !arguments.showsProgress { continue }
      do {
        try show(batch)
      } catch {
        console.writeError(Bytes(error.text))
      }
      try await runProgramPerEvent(arguments.program, for: batch)
    }
  }

  private func show(_ batch: WatchBatch) throws(CommandFailure) {
    try writeOutput { (out) throws(CommandFailure) in
      if batch.isProgress { out.writeLine("progress notify: \(batch.header.revision)") }
      try printer.render(batch, into: &out)
    }
  }

  private func runProgramPerEvent(_ program: [String], for batch: WatchBatch)
    async throws(CommandFailure)
  {
    if program.isEmpty { return }
    for event in batch.events {
      try await console.runProgram(
        program,
        [
          "ETCD_WATCH_REVISION=\(batch.header.revision)",
          "ETCD_WATCH_EVENT_TYPE=\(GoStringFormatting.quoted(event.type.goText))",
          "ETCD_WATCH_KEY=\(GoStringFormatting.quoted(event.kv?.key ?? Bytes()))",
          "ETCD_WATCH_VALUE=\(GoStringFormatting.quoted(event.kv?.value ?? Bytes()))",
        ])
    }
  }

  /// Reports why the store ended the watch, as etcdctl does.
  private func reportWatchEnd(with error: StoreError) throws(CommandFailure) {
    switch error {
    case .compacted(let oldest):
      console.writeError(Bytes("watch was canceled (\(error))\n"))
      if printer.style.format == .json {
        let json = watchJSON(
          header: ResponseHeader(), events: [], compactRevision: oldest, isCanceled: true)
        console.write(Bytes(json.goEscapedText + "\n"))
      }
      throw CommandFailure(
        .interrupted, "watch is canceled by the server",
        hint: oldest > 0 ? "The oldest revision that can be watched is \(oldest)." : nil)
    case .watchCanceled, .status:
      console.writeError(Bytes("watch was canceled (\(error))\n"))
      throw CommandFailure(
        .interrupted, "watch is canceled by the server", hint: CommandFailure(error).hint)
    case .timedOut, .outcomeUnknown, .leaseExpired, .malformedResponse, .endpoint, .credentials,
      .cancelled:
      throw CommandFailure(error)
    }
  }

  /// Reads one request per line: `watch [flags] key [range_end] [-- program]` or `progress`.
  fileprivate func watchInteractively(_ client: StoreClient) async throws(CommandFailure) {
    throw await withTaskGroup(of: Void.self, returning: CommandFailure.self) { group in
      defer { group.cancelAll() }
      var watches: [StoreWatch] = []
      for await line in console.lines() {
        do throws(CommandFailure) {
          switch try parseWatchLine(line) {
          case .watch(var arguments):
            // Print the notifications that `progress` requests.
            arguments.showsProgress = true
            let watch = client.watch(arguments.request)
            watches.append(watch)
            group.addTask { await printEventsOrError(of: watch, arguments) }
          case .progress: for watch in watches { watch.requestProgress() }
          case .invalid(let reason): console.writeError(Bytes("Invalid command\(reason)\n"))
          }
        } catch {
          return error
        }
      }
      return CommandFailure(.invalidInput, "Error reading watch request line: EOF")
    }
  }

  private func printEventsOrError(of watch: StoreWatch, _ arguments: WatchArguments) async {
    do { try await printEvents(watch, arguments) } catch { console.writeError(Bytes(error.text)) }
  }

  private enum InteractiveWatchCommand {
    case watch(WatchArguments)
    case progress
    case invalid(String)
  }

  private func parseWatchLine(_ line: String) throws(CommandFailure) -> InteractiveWatchCommand {
    var words = try ScriptTokenizer.split(line)
    guard !words.isEmpty else { return .invalid(": \(line) (watch and progress supported)") }
    switch words.removeFirst() {
    case "progress": return .progress
    case "watch":
      if words.isEmpty { return .invalid(" \(line) (command type or key is not provided)") }
      let dashes = words.firstIndex(of: "--") ?? words.count
      var flags = FlagSet(command: "watch")
      WatchArguments.declareFlags(&flags)
      let values: FlagValues
      do {
        values = try flags.parse(Array(words[..<dashes]))
      } catch {
        return .invalid(" \(line) (\(error))")
      }
      return .watch(try WatchArguments(values, program: Array(words[dashes...].dropFirst())))
    default: return .invalid(" \(line) (only support watch)")
    }
  }
}
