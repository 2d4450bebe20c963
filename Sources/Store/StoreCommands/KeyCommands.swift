import Base
import EtcdAPI
import StoreClient

extension StoreCommand {
  static let get = StoreCommand(
    "get", operands: "<key> [range_end]", summary: "Get the key or a range of keys.",
    flags: { flags in
      KeyCommandArguments.declareGetFlags(&flags)
      flags.declare(
        "stream", .boolean,
        help: "Stream the result in several messages instead of one (the RangeStream RPC)")
      flags.declare(
        "wait", .boolean,
        help: "wait until a key exists, without a time limit unless --command-timeout is set")
    }
  ) { (values, session) async throws(CommandFailure) in
    var get = try KeyCommandArguments.parseGetOptions(values)
    var style = session.printer.style
    if get.valueOnly && style.format != .simple {
      throw CommandFailure(.badArguments, "print-value-only is only for `--write-out=simple`")
    }
    style.valueOnly = get.valueOnly
    try session.rejectTableFormat()
    // A count-only request returns no keys, so `keysOnly` is not needed.
    get.request.keysOnly = get.request.keysOnly && !get.request.countOnly
    let request = get.request
    if values.boolean("wait") { try await session.awaitKey(of: request, values) }
    let response = try await session.withClient { (client) async throws(StoreError) in
      try await values.boolean("stream") ? client.rangeStream(request) : client.range(request)
    }
    if request.countOnly, style.format == .simple {
      session.console.write(Bytes("\(response.count)\n"))
    } else {
      try session.show(response, using: ResponsePrinter(style).render)
    }
  }

  static let put = StoreCommand(
    "put", operands: "<key> [value, else from standard input]",
    summary: "Put the given key into the store.",
    flags: { flags in
      KeyCommandArguments.declarePutFlags(&flags)
      flags.declare(
        "raw", .boolean,
        help: "under /registry/: store the bytes as they are, without defaults or validation")
      ReconcilerWait.declareFlags(
        &flags, help: "wait until the key's reconcilers have applied the value; exit with 1 if not")
    }
  ) { (values, session) async throws(CommandFailure) in
    let timeout = try ReconcilerWait.timeout(in: values)
    let request = try KeyCommandArguments.makePutRequest(values, input: session.console.readAll)
    try session.rejectTableFormat()
    if request.key.hasPrefix("/registry/"), !values.boolean("raw"),
      let putObject = session.console.putObject
    {
      let response = try await putObject(request, try session.makeClient(), timeout)
      return try session.show(response, using: session.printer.render)
    }
    let response = try await session.withClient { (client) async throws(StoreError) in
      try await client.put(request)
    }
    if let timeout {
      try await session.awaitReconcilers(
        of: request, at: response.header?.revision ?? 0, timeout: timeout)
    }
    try session.show(response, using: session.printer.render)
  }

  static let delete = StoreCommand(
    "del", operands: "<key> [range_end]",
    summary: "Remove the key or a range of keys [key, range_end).",
    flags: KeyCommandArguments.declareDeleteFlags
  ) { (values, session) async throws(CommandFailure) in
    let request = try KeyCommandArguments.makeDeleteRequest(values)
    try session.rejectTableFormat()
    if values.operands.count == 2, !values.boolean("range") {
      // `del a b` is easily mistaken for deleting two keys.
      let first = GoStringFormatting.quoted(request.key)
      let end = GoStringFormatting.quoted(request.rangeEnd)
      session.console.writeError(
        Bytes(
          "Warning: all keys from \(first) up to \(end) will be deleted in 2 seconds. "
            + "Press Ctrl-C to cancel, or pass --range to skip the delay.\n"))
      try? await Task.sleep(for: .seconds(2))
    }
    let response = try await session.withClient { (client) async throws(StoreError) in
      try await client.deleteRange(request)
    }
    try session.show(response, using: session.printer.render)
  }

  static let compact = StoreCommand(
    "compact", aliases: ["compaction"], operands: "<revision>",
    summary: "Discard the key history before a revision.",
    flags: {
      $0.declare(
        "physical", .boolean,
        help: "wait until the store member has physically removed the old revisions"
      )
    }
  ) { (values, session) async throws(CommandFailure) in
    let text = try values.requireOneOperand("compaction command needs 1 argument")
    guard let revision = Int64(text) else {
      throw CommandFailure(.error, GoStringFormatting.parseIntErrorMessage(text))
    }
    let physical = values.boolean("physical")
    _ = try await session.withClient { (client) async throws(StoreError) in
      try await client.compact(CompactionRequest(revision: revision, physical: physical))
    }
    session.console.write(Bytes("compacted revision \(revision)\n"))
  }

  static let txn = StoreCommand(
    "txn", summary: "Read a transaction from standard input and execute it.",
    flags: {
      $0.declare(
        "interactive", letter: "i", .boolean, help: "prompt for each part of the transaction")
    }
  ) { (values, session) async throws(CommandFailure) in
    try values.requireOperands(0, "txn command does not accept argument")
    let request = try await session.readTransaction(prompts: values.boolean("interactive"))
    try session.rejectTableFormat()
    let response = try await session.withClient { (client) async throws(StoreError) in
      try await client.txn(request)
    }
    try session.show(response, using: session.printer.render)
  }
}

extension CommandSession {

  func show(_ response: RangeResponse) throws(CommandFailure) {
    try show(response, using: printer.render)
  }

  /// Throws if the output format is `table`, which only member and endpoint commands support. Call
  /// it before changing anything.
  func rejectTableFormat() throws(CommandFailure) {
    if printer.style.format == .table { throw printer.style.format.unsupported }
  }

  fileprivate func readTransaction(prompts: Bool) async throws(CommandFailure) -> TxnRequest {
    var script = TransactionScript()
    func printSectionPrompt() {
      if prompts, let section = script.section { console.write(Bytes(section.prompt + "\n")) }
    }
    printSectionPrompt()
    for await line in console.lines() {
      let before = script.section
      try script.append(line: line)
      if script.section == nil { return script.transaction }
      if script.section != before { printSectionPrompt() }
    }
    throw CommandFailure(
      .invalidInput, "EOF",
      hint: "A transaction has three parts, each followed by an empty line: comparisons, success "
        + "requests and failure requests."
    )
  }
}
